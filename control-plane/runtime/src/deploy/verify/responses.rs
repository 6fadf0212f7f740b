//! Makes HTTP requests from a Pod, and returns the responses for a check to judge.

use super::api::{name_of, one_line, text};
use super::failure;
use super::sandbox::Sandbox;
use anyhow::Result;
use serde_json::Value;
use std::fmt;

/// A new Pod is unknown to some add-ons at first.
const ATTEMPTS: usize = 3;

/// A response with the start of its body, on one line.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Response {
    pub(super) status: u16,
    pub(super) body: String,
}

impl Response {
    pub(super) fn new(status: u16, body: &str) -> Self {
        Self { status, body: one_line(body) }
    }

    pub(super) fn has(&self, status: u16, content: &str) -> bool {
        self.status == status && self.body.contains(content)
    }
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "HTTP status {} with {:?}", self.status, self.body)
    }
}

impl Sandbox<'_> {
    /// Runs a probe of the function `report`, until `judge` accepts its responses. `hint` is the advice if there are
    /// none.
    pub(super) async fn judge_responses<const N: usize>(
        &self,
        probe: &Value,
        hint: &str,
        judge: impl Fn(&[Response; N]) -> Result<()>,
    ) -> Result<()> {
        let mut attempt = 1;
        loop {
            let mut pod = probe.clone();
            pod["metadata"]["name"] = format!("{}-{attempt}", name_of(probe)).into();
            let pod = self.run_to_end(&pod, hint).await?;

            let report = text(&pod["status"]["containerStatuses"][0]["state"]["terminated"]["message"]);
            let responses = parse(report).ok_or_else(|| failure("a Pod ended without a report", "check --image"))?;
            match judge(&responses) {
                Err(error) if attempt < ATTEMPTS => self.wait(error).await?,
                verdict => return verdict,
            }
            attempt += 1;
        }
    }
}

fn parse<const N: usize>(report: &str) -> Option<[Response; N]> {
    let response = |line: &str| {
        let (status, body) = line.split_once(' ').unwrap_or((line, ""));
        Some(Response::new(status.parse().ok()?, body))
    };
    report.lines().map(response).collect::<Option<Vec<_>>>()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::super::pods::SCRIPT;
    use super::*;
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;
    use std::process::Command;

    /// Answers `count` requests with their method, their `Authorization` header and a long body. Returns the URL.
    fn start_server(count: usize) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());

        std::thread::spawn(move || {
            for stream in listener.incoming().take(count) {
                let mut stream = stream.unwrap();
                let lines = BufReader::new(&stream).lines().map(Result::unwrap);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();

                let status = if head[0].starts_with("PUT") { 201 } else { 403 };
                let user = head.iter().find_map(|line| line.strip_prefix("Authorization: ")).unwrap_or("anonymous");
                write!(stream, "HTTP/1.0 {status} Status\r\n\r\n{user}\n{}", "x".repeat(9000)).unwrap();
            }
        });
        url
    }

    #[test]
    fn a_probe_reports_the_start_of_each_response_and_no_metadata_token() {
        let (url, directory) = (start_server(3), tempfile::tempdir().unwrap());
        let [token, report] = ["token", "report"].map(|name| directory.path().join(name));
        fs_err::write(&token, "abc").unwrap();

        let mut probe = Command::new("sh");
        probe.args(["-c", SCRIPT, "probe", "0", "report", "get", &url, "get-as-pod", &url, "imds-token", &url]);
        let output = probe.env("TOKEN_FILE", token).env("REPORT_FILE", &report).output().unwrap();
        assert!(output.status.success(), "{output:?}");

        let report = fs_err::read_to_string(report).unwrap();
        assert!(report.len() < 4096, "the kubelet would cut the termination message");
        let [anonymous, as_pod, imds_token] = parse(&report).unwrap();
        assert!(anonymous.has(403, "anonymous xxx"), "{anonymous}");
        assert!(as_pod.has(403, "Bearer abc xxx"), "{as_pod}");
        assert_eq!(imds_token, Response::new(201, ""));
    }

    #[test]
    fn an_incomplete_report_has_no_responses() {
        for report in ["", "200 a", "200 a\nb", "200 a\n200 b\n200 c"] {
            assert_eq!(parse::<2>(report), None, "{report:?}");
        }
    }
}
