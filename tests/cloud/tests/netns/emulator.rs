//! The AWS rules that the emulator adds to moto, tested without e2d.

use anyhow::Result;
use e2d_tests_cloud::{
    Cloud, Cluster, GROUP, HookResult, Instance, InstanceState, LAUNCH_HOOK, Lifecycle, TERMINATION_HOOK, idle_image,
};
use std::io::{Read as _, Write as _};
use std::time::Duration;

fn complete(cloud: &Cloud, instance: &Instance, hook: &str) -> Result<()> {
    let params = [
        ("AutoScalingGroupName", GROUP),
        ("InstanceId", &instance.id),
        ("LifecycleHookName", hook),
        ("LifecycleActionResult", "CONTINUE"),
    ];
    cloud.call("autoscaling:CompleteLifecycleAction", &params).map(drop)
}

fn count(cloud: &Cloud, state: &str) -> Result<usize> {
    let filters = [
        ("Filter.1.Name", "instance-state-name"),
        ("Filter.1.Value.1", state),
        ("Filter.2.Name", "tag:aws:autoscaling:groupName"),
        ("Filter.2.Value.1", GROUP),
    ];
    Ok(cloud.call("ec2:DescribeInstances", &filters)?.list("reservationSet").len())
}

#[test]
fn hooks_delay_launch_and_termination() -> Result<()> {
    let cluster = Cluster::with_image("hooks", idle_image())?;
    let cloud = &cluster.cloud;
    cloud.add_hooks(GROUP, Duration::from_hours(1))?;
    let first = cloud.set_capacity(GROUP, 1)?;
    assert_eq!(first[0].lifecycle, Lifecycle::PendingWait);
    assert!(complete(cloud, &first[0], TERMINATION_HOOK).is_err());
    complete(cloud, &first[0], LAUNCH_HOOK)?;
    assert_eq!(cloud.instance(&first[0].id)?.lifecycle, Lifecycle::InService);

    cloud.replace(&first)?;
    assert_eq!((count(cloud, "running")?, count(cloud, "terminated")?), (2, 0));
    complete(cloud, &first[0], TERMINATION_HOOK)?;
    cloud.wait_state(&first, InstanceState::Terminated)?;
    assert_eq!((count(cloud, "running")?, count(cloud, "terminated")?), (1, 1));
    cloud.set_listed(&first, false)?;
    assert_eq!(count(cloud, "terminated")?, 0);
    assert!(cloud.call("ec2:DescribeInstances", &[("InstanceId.1", &first[0].id)]).is_err());

    // Termination through EC2 bypasses the hooks. The replacement's hooks then time out.
    cloud.add_hooks(GROUP, Duration::from_secs(1))?;
    cloud.terminate(&cloud.running()?)?;
    cloud.wait_state(&cloud.instances()?[2..3], InstanceState::Terminated)?;
    let all = cloud.instances()?;
    assert_eq!(all[1].hook_results, []);
    assert_eq!(
        all[2].hook_results,
        [LAUNCH_HOOK, TERMINATION_HOOK].map(|hook| (hook.to_owned(), HookResult::TimedOut))
    );
    cluster.finish()
}

#[test]
fn refresh_replaces_each_instance_once() -> Result<()> {
    let cluster = Cluster::with_image("refresh", idle_image())?;
    cluster.cloud.set_capacity(GROUP, 3)?;
    for (round, (min, max)) in (1..).zip([(66, 100), (100, 110), (100, 200), (0, 100)]) {
        cluster.cloud.refresh(GROUP, min, max)?;
        assert_eq!((count(&cluster.cloud, "running")?, count(&cluster.cloud, "terminated")?), (3, 3 * round));
    }
    cluster.finish()
}

#[test]
fn imds_serves_user_data_only_with_a_token() -> Result<()> {
    let cluster = Cluster::with_image("imds", idle_image())?;
    cluster.cloud.call(
        "ec2:RunInstances",
        &[("ImageId", "ami-12c6146b"), ("MinCount", "1"), ("MaxCount", "1"), ("UserData", "aGVsbG8=")],
    )?;
    let host = cluster.cloud.host(&cluster.cloud.instances()?[0].id)?;
    let [_, (_, endpoint)] = e2d_tests_cloud::Host::environment();
    let send = |request: &str, header: &str| {
        host.namespace.inside(|| -> Result<String> {
            let mut stream = std::net::TcpStream::connect(endpoint.trim_start_matches("http://"))?;
            write!(stream, "{request} HTTP/1.0\r\nx-aws-ec2-metadata-{header}\r\n\r\n")?;
            let mut response = String::new();
            stream.read_to_string(&mut response)?;
            Ok(response)
        })?
    };
    assert!(send("GET /latest/user-data", "token: wrong")?.starts_with("HTTP/1.0 401"));
    let response = send("PUT /latest/api/token", "token-ttl-seconds: 60")?;
    let token = response.lines().next_back().unwrap();
    assert!(send("GET /latest/user-data", &format!("token: {token}"))?.ends_with("\r\nhello"));
    cluster.finish()
}
