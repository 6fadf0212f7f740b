//! Finds the cause of a failure in what an etcd tool wrote to stderr.
//!
//! The last line is rarely the cause: zap appends a stack trace to each error, and Go one to each panic.

use serde_json::Value;

/// How many error messages are quoted. The first is usually the cause, and the next its effect.
const MAX_ERRORS: usize = 3;
/// How many characters of each error message are quoted.
const MAX_CHARS: usize = 400;
/// The line that starts a Go stack dump.
pub(crate) const STACK_DUMP: &str = "\ngoroutine ";
const ERROR_LEVELS: [&str; 4] = ["error", "dpanic", "panic", "fatal"];
const ERROR_PREFIXES: [&str; 4] = ["Error: ", "panic: ", "fatal error: ", "runtime: "];

/// Returns the first error messages, or else the first line that is not a log entry.
pub(crate) fn cause(stderr: &str) -> Option<String> {
    let text = stderr.split(STACK_DUMP).next().unwrap_or_default();
    let (mut errors, mut plain) = (Vec::<String>::new(), None);
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        let error = match entry(line) {
            Some((level, message)) => ERROR_LEVELS.contains(&level.as_str()).then_some(message),
            None if line.starts_with('{') => None,
            None => {
                plain.get_or_insert(line);
                ERROR_PREFIXES.iter().any(|prefix| line.starts_with(prefix)).then(|| line.to_owned())
            }
        };
        // A logged panic is repeated by the Go runtime.
        let is_new =
            |error: &String| !errors.iter().any(|known| known.starts_with(error.trim_start_matches("panic: ")));
        if let Some(error) = error.filter(is_new) {
            errors.push(error);
        }
    }
    let cut = |text: &str| text.chars().take(MAX_CHARS).collect::<String>();
    let errors: Vec<String> = errors.iter().take(MAX_ERRORS).map(|error| cut(error)).collect();
    if errors.is_empty() { plain.map(cut) } else { Some(errors.join("; ")) }
}

/// Parses a zap log entry, in JSON or console format, into its level and its message with the `error` field. Other
/// fields can contain keys and values, and are dropped.
fn entry(line: &str) -> Option<(String, String)> {
    let (level, message, fields) = if line.starts_with('{') {
        let fields: Value = serde_json::from_str(line).ok()?;
        (fields["level"].as_str()?.to_owned(), fields["msg"].as_str()?.to_owned(), fields)
    } else {
        // Time, level, an optional logger name, caller, message, and optional fields.
        let mut columns: Vec<&str> = line.split('\t').collect();
        let fields = columns.pop_if(|last| last.starts_with('{')).and_then(|last| serde_json::from_str(last).ok());
        let [_, level, .., message] = columns[..] else { return None };
        (level.to_owned(), message.to_owned(), fields.unwrap_or_default())
    };
    let error = fields["error"].as_str().map_or_default(|error| format!(": {error}"));
    Some((level, message + &error))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Uses shortened output of etcdutl 3.6.16 and etcdctl 3.4.23.
    #[test]
    fn cause_omits_info_lines_and_stack_traces() {
        let info =
            "2026-12-26T09:18:26Z\tinfo\tsnapshot/v3_snapshot.go:305\trestoring snapshot\t{\"path\": \"bad.db\"}\n";
        let stack = "go.etcd.io/bbolt.Open\n\tgo.etcd.io/bbolt@v1.4.3/db.go:292\n";
        let console = format!(
            "{info}t\terror\tbbolt\tdb.go:292\tboth meta pages are invalid\n{stack}\
             t\tpanic\tbackend.go:205\tfailed to open database\t{{\"path\": \"db\", \"error\": \"invalid database\"}}\n{stack}\
             panic: failed to open database\n\ngoroutine 1 [running]:\nmain.main()\n"
        );
        let json = "{\"level\":\"info\",\"msg\":\"restoring snapshot\"}\n\
            2026-12-26 09:18:26.822372 C | mvcc/backend: cannot open database\n\
            panic: cannot open database\n\ngoroutine 1 [running]:\n";
        for (stderr, expected) in [
            (console.as_str(), Some("both meta pages are invalid; failed to open database: invalid database")),
            (json, Some("panic: cannot open database")),
            (&format!("{info}Error: snapshot missing hash\n"), Some("Error: snapshot missing hash")),
            (
                "flag provided but not defined: -foo\nUsage:\n\n  etcd [flags]\n",
                Some("flag provided but not defined: -foo"),
            ),
            ("{\"level\":\"warn\",\"msg\":\"deprecated\"}\ninvalid value \"x\"\n", Some("invalid value \"x\"")),
            (info, None),
            ("", None),
        ] {
            assert_eq!(cause(stderr).as_deref(), expected, "{stderr}");
        }
    }
}
