//! `template` and `addons render` read a facts file in the same way.

use crate::workspace::Workspace;

const FACTS: &str = include_str!("../../../docs/reference/facts.json");
const CLUSTERS: &str = include_str!("../../../docs/reference/clusters.yaml");
const COMMANDS: [&str; 2] =
    ["template --cluster tools --facts facts.json", "addons render --cluster tools --facts facts.json"];

fn with_field(field: &str) -> Vec<u8> {
    FACTS.replacen('{', &format!("{{{field},"), 1).into()
}

#[test]
fn encodings_and_notes_do_not_change_the_result() {
    let workspace = Workspace::new();
    let utf16 = |text: &str| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>();
    for command in COMMANDS {
        let expected = workspace.write("clusters.yaml", CLUSTERS).write("facts.json", FACTS).run(command, 0);
        workspace.write("clusters.yaml", utf16(CLUSTERS));
        for facts in [format!("\u{feff}{}", FACTS.replace('\n', "\r\n")).into(), utf16(FACTS)] {
            assert!(workspace.write("facts.json", facts).run(command, 0) == expected, "{command}");
        }
        let noted = workspace.write("facts.json", with_field("\"_comment\": 1")).run(command, 0);
        assert!(noted.stdout == expected.stdout && noted.stderr.contains("`_comment` is ignored"), "{}", noted.stderr);
    }
}

#[test]
fn both_commands_refuse_the_same_mistakes() {
    let workspace = Workspace::new();
    workspace.write("clusters.yaml", CLUSTERS);
    for (facts, expected) in [
        (FACTS.replace("\"admin_role_arn", "\"admin_role_arm").into(), "did you mean `admin_role_arn`?"),
        (with_field("\"account_id\": \"210987654321\""), "`account_id` is set twice at line 3"),
        (FACTS.replace("\"123456789012\"", "123456789012").into(), "account_id: expected a string"),
        (with_field("// note\n\"cni_registry\": null"), "JSON has no comments"),
        (format!("{FACTS}{}", " ".repeat(1 << 20)).into(), "larger than 1048576 bytes"),
        (b"{\n\"cluster\": \"\xe9\"}".into(), "line 2 is not valid UTF-8"),
        (b"[]".into(), "expected a JSON object"),
        (Vec::new(), "the file is empty"),
    ] {
        workspace.write("facts.json", facts);
        for command in COMMANDS {
            let stderr = workspace.run(command, 78).stderr;
            assert!(stderr.contains(expected), "{command}: {expected:?} is not in {stderr}");
        }
    }
}
