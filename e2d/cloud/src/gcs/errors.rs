//! What GCS's [error responses](https://cloud.google.com/storage/docs/json_api/v1/status-codes) mean.

use crate::failure::{Kind, Rejection};
use reqwest::StatusCode;

/// `not_found` is what a 404 means for the request.
pub(super) fn classify(status: StatusCode, body: &[u8], not_found: Kind) -> Rejection {
    // The error of a download is plain text.
    let (code, message) = match serde_json::from_slice::<serde_json::Value>(body) {
        Ok(json) => {
            let text = |pointer| json.pointer(pointer).and_then(|value| value.as_str()).unwrap_or_default().to_owned();
            (text("/error/errors/0/reason"), text("/error/message"))
        }
        Err(_) => (String::new(), String::from_utf8_lossy(body).into_owned()),
    };

    let kind = match (status, code.as_str()) {
        (StatusCode::NOT_FOUND, _) => not_found,
        (StatusCode::PRECONDITION_FAILED, "conditionNotMet" | "") => Kind::ConditionFailed,
        // An organization's policy.
        (StatusCode::PRECONDITION_FAILED, _) => Kind::Denied,
        (StatusCode::FORBIDDEN, "rateLimitExceeded" | "userRateLimitExceeded") => Kind::Throttled,
        (StatusCode::FORBIDDEN, "retentionPolicyNotMet" | "objectUnderActiveHold") => Kind::Immutable,
        (StatusCode::FORBIDDEN, "forbidden" | "insufficientPermissions" | "") => Kind::Forbidden,
        _ => Kind::of_status(status.as_u16()),
    };
    Rejection { kind, status: status.as_u16(), code, message }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_reason_refines_the_status() {
        for (status, reason, expected) in [
            (401, "authError", Kind::Denied),
            (403, "forbidden", Kind::Forbidden),
            (403, "accountDisabled", Kind::Denied),
            (403, "rateLimitExceeded", Kind::Throttled),
            (403, "retentionPolicyNotMet", Kind::Immutable),
            (404, "notFound", Kind::MissingBucket),
            (412, "conditionNotMet", Kind::ConditionFailed),
            (412, "orgPolicyConstraintFailed", Kind::Denied),
            (429, "rateLimitExceeded", Kind::Throttled),
            (503, "backendError", Kind::ServerError),
        ] {
            let body = json!({"error": {"message": "text", "errors": [{"reason": reason}]}}).to_string();

            let rejection = classify(StatusCode::from_u16(status).unwrap(), body.as_bytes(), Kind::MissingBucket);

            assert_eq!(rejection.kind, expected, "{status} {reason}");
            assert_eq!(rejection.to_string(), format!("the server returned HTTP {status}: {reason}: text"));
        }
    }

    #[test]
    fn a_plain_text_is_the_message() {
        let rejection = classify(StatusCode::FORBIDDEN, b"no storage.objects.get access", Kind::MissingObject);

        assert_eq!(rejection.kind, Kind::Forbidden);
        assert_eq!(rejection.message, "no storage.objects.get access");
    }
}
