//! Tests multi-member clusters: bootstrap, leadership, learners, removal and failure detection.

use crate::fixtures::{Binaries, Cluster, Node, get, put, until, url};
use e2d_core::base::id::MemberId;
use e2d_core::base::time::Moment;
use e2d_etcd::child::Cause;
use e2d_etcd::client::{CallError, Client, Consistency, Effect, Kind, Member};
use e2d_etcd::launch::Start;
use e2d_etcd::observe::{Observer, PollOptions};
use e2d_etcd::restore;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

on_each_version!(
    three_members_bootstrap_with_the_predicted_ids,
    leadership_transfers_on_request,
    member_without_quorum_serves_only_local_reads,
    removed_member_exits_as_removed_from_cluster,
    a_learner_joins_and_is_promoted,
    leader_detects_a_frozen_follower_by_its_traffic,
);

async fn three_members_bootstrap_with_the_predicted_ids(binaries: Binaries) {
    let mut cluster = Cluster::new(&binaries, 3);
    let clients = cluster.serve().await;
    let expected: Vec<_> = cluster.iter().map(|node| restore::expected_ids(&node.launch).unwrap()).collect();
    for (client, expected) in clients.iter().zip(&expected) {
        let status = client.status().await.unwrap();
        assert_eq!((status.cluster, status.member), (expected.cluster, expected.member));
    }
    let ids: BTreeSet<MemberId> = expected.iter().map(|restored| restored.member).collect();
    for client in &clients {
        let listed = client.members(Consistency::Linearizable).await.unwrap();
        assert_eq!(listed.iter().map(|member| member.id).collect::<BTreeSet<_>>(), ids);
        assert!(listed.iter().all(|member| !member.name.is_empty() && !member.learner));
    }
    put(&clients[0], 3).await;
    for client in &clients {
        assert_eq!(get(client, "k2").await.as_deref(), Some("v2"), "every member serves the write");
    }
    // All members have the same keyspace hash.
    let mut hashes = Vec::new();
    let revision = clients[0].revision(Consistency::Linearizable).await.unwrap();
    for client in &clients {
        client.revision(Consistency::Linearizable).await.unwrap();
        let hash = client.hash_kv(revision).await.unwrap();
        hashes.push((hash.hash, hash.compacted, hash.hashed));
    }
    assert!(hashes.windows(2).all(|pair| pair[0] == pair[1]), "{hashes:?}");
    for node in cluster.iter_mut() {
        assert_eq!(node.stop().await.cause, Cause::Stopped);
    }
    for (node, expected) in cluster.iter().zip(&expected) {
        let data = node.data();
        assert_eq!((data.cluster, data.member), (expected.cluster, expected.member));
        assert!(data.hard_state.vote.is_none_or(|vote| ids.contains(&vote)));
    }
}

async fn leadership_transfers_on_request(binaries: Binaries) {
    let mut cluster = Cluster::new(&binaries, 3);
    let clients = cluster.serve().await;
    let leader = cluster.leader(&clients).await;
    let (follower, other) = ((leader + 1) % 3, (leader + 2) % 3);
    let target = clients[follower].status().await.unwrap().member;

    let error = clients[follower].move_leader(target).await.unwrap_err();
    assert_eq!((error.kind, error.effect), (Kind::NotLeader, Effect::None), "{error}");
    let error = clients[leader].move_leader(MemberId(7)).await.unwrap_err();
    assert_eq!(error.kind, Kind::BadTransferee, "{error}");

    // Keep writing through the member that is not involved in the transfer. A proposal forwarded to the old leader is
    // lost, and etcd reports that only after 7 s, hence the short timeout.
    let mut kv = clients[other].raw().kv_client();
    let (written, mut writes_seen) = tokio::sync::watch::channel(0);
    let (stop, mut stopped) = tokio::sync::oneshot::channel::<()>();
    let writes = tokio::spawn(async move {
        let (mut longest, mut last) = (Duration::ZERO, Instant::now());
        while stopped.try_recv().is_err() {
            let put = kv.put("written", "x", None);
            if let Ok(Ok(_)) = tokio::time::timeout(Duration::from_millis(100), put).await {
                longest = longest.max(last.elapsed());
                last = Instant::now();
                written.send_modify(|count| *count += 1);
            }
        }
        longest
    });
    writes_seen.wait_for(|&count| count > 0).await.unwrap();
    clients[leader].move_leader(target).await.unwrap();
    until("every member to report the new leader", async || {
        for client in &clients {
            let seen = client.status().await.map_err(|e| e.to_string())?.leader;
            if seen != Some(target) {
                return Err(format!("{seen:?}"));
            }
        }
        Ok(())
    })
    .await;
    assert_eq!(cluster[leader].stop().await.cause, Cause::Stopped);
    let before = *writes_seen.borrow();
    writes_seen.wait_for(|&count| count > before + 10).await.unwrap();
    stop.send(()).unwrap();
    let longest = writes.await.unwrap();
    println!("etcd {}: longest write gap while the leader hands over and stops: {longest:?}", binaries.minor);
}

async fn member_without_quorum_serves_only_local_reads(binaries: Binaries) {
    let mut cluster = Cluster::new(&binaries, 3);
    let clients = cluster.serve().await;
    let all = clients[0].members(Consistency::Linearizable).await.unwrap();
    for node in &mut cluster[1..] {
        node.take_child().kill().await;
    }
    let client = clients[0].with_timeout(Duration::from_millis(500));
    until("the member to report no leader", async || match client.status().await {
        Ok(status) if status.leader.is_none() => Ok(()),
        other => Err(format!("{other:?}")),
    })
    .await;
    assert_eq!(client.members(Consistency::Local).await.unwrap(), all);
    client.revision(Consistency::Local).await.unwrap();
    for result in [
        client.members(Consistency::Linearizable).await.map(drop),
        client.revision(Consistency::Linearizable).await.map(drop),
        client.mark_restored(b"").await.map(drop),
    ] {
        let error = result.unwrap_err();
        assert!(matches!(error.kind, Kind::Timeout | Kind::NoLeader | Kind::NoQuorum), "{error}");
        assert_eq!(error.effect == Effect::Unknown, error.call == "write restore marker", "{error}");
    }
}

/// Removes a member, retrying while etcd reports an unhealthy cluster. etcd ignores peer connections younger than 5 s.
async fn remove(client: &Client, member: MemberId) -> Vec<Member> {
    until("the member to be removed", async || match client.remove(member).await {
        Ok(members) => Ok(members),
        Err(error) if error.kind == Kind::Unhealthy => Err(error.to_string()),
        Err(error) => panic!("{error}"),
    })
    .await
}

async fn removed_member_exits_as_removed_from_cluster(binaries: Binaries) {
    let mut cluster = Cluster::new(&binaries, 3);
    let clients = cluster.serve().await;
    let leader = cluster.leader(&clients).await;
    let (victim, rest) = ((leader + 1) % 3, (leader + 2) % 3);
    let id = clients[victim].status().await.unwrap().member;
    assert_eq!(remove(&clients[rest], id).await.len(), 2);
    let exit = cluster[victim].wait_for_exit().await;
    assert_eq!(exit.cause, Cause::RemovedFromCluster, "{exit:?}");
    assert!(matches!(exit.code, Some(0 | 1)), "{exit:?}");
    // A restart on the old data has the same result.
    cluster[victim].launch.start = Start::Resume;
    let exit = cluster[victim].run_until_exit().await;
    assert_eq!(exit.cause, Cause::RemovedFromCluster, "{exit:?}");
    let error = clients[rest].remove(id).await.unwrap_err();
    assert_eq!((error.kind, error.effect), (Kind::MemberNotFound, Effect::None), "{error}");
    put(&clients[rest], 1).await;
}

async fn a_learner_joins_and_is_promoted(binaries: Binaries) {
    let mut first = Node::new(&binaries, "n0");
    let client = first.serve().await;
    put(&client, 10).await;
    let peer = url("http");
    let (learner, members) = client.add_learner(&[peer.as_str()]).await.unwrap();
    let named: Vec<(bool, bool)> = members.iter().map(|member| (member.learner, member.name.is_empty())).collect();
    assert!(named.contains(&(true, true)) && named.contains(&(false, false)), "{members:?}");

    let refused = |result: Result<_, CallError>| {
        let error = result.err().unwrap();
        assert_eq!(error.effect, Effect::None, "{error}");
        error.kind
    };
    assert_eq!(refused(client.add_learner(&[peer.as_str()]).await.map(drop)), Kind::PeerUrlExists);
    assert_eq!(refused(client.add_learner(&[url("http").as_str()]).await.map(drop)), Kind::TooManyLearners);
    assert_eq!(refused(client.promote(learner).await.map(drop)), Kind::LearnerNotReady);
    assert_eq!(refused(client.promote(MemberId(7)).await.map(drop)), Kind::MemberNotFound);

    let listed = vec![("n0".to_owned(), first.launch.peer.advertise.clone()), ("n1".to_owned(), vec![peer.clone()])];
    let mut second = Node::with(&binaries, "n1", peer, Start::Join { members: listed });
    second.start();
    let joined = second.client().await;
    until("the learner to catch up", async || {
        let leader_applied = client.status().await.map_err(|e| e.to_string())?.applied;
        let status = joined.status().await.map_err(|e| e.to_string())?;
        if status.applied >= leader_applied { Ok(()) } else { Err(format!("{} of {leader_applied}", status.applied)) }
    })
    .await;
    let status = joined.status().await.unwrap();
    assert_eq!((status.member, status.learner), (learner, true));
    assert_eq!(refused(joined.revision(Consistency::Linearizable).await.map(drop)), Kind::NotForLearners);
    assert_eq!(joined.revision(Consistency::Local).await.unwrap(), status.revision);
    until("the learner to be promoted", async || match client.promote(learner).await {
        Ok(_) => Ok(()),
        Err(error) if error.kind == Kind::LearnerNotReady => Err(error.to_string()),
        Err(error) => panic!("{error}"),
    })
    .await;
    second.wait_until_serving().await;
    assert_eq!(refused(client.promote(learner).await.map(drop)), Kind::NotLearner);
    let members = client.members(Consistency::Linearizable).await.unwrap();
    assert!(members.len() == 2 && members.iter().all(|member| !member.learner), "{members:?}");

    // Remove the new member, which leaves a single-member cluster with quorum.
    assert_eq!(remove(&client, learner).await.len(), 1);
    assert_eq!(second.wait_for_exit().await.cause, Cause::RemovedFromCluster);
    assert_eq!(get(&client, "k9").await.as_deref(), Some("v9"));
}

async fn leader_detects_a_frozen_follower_by_its_traffic(binaries: Binaries) {
    let mut cluster = Cluster::new(&binaries, 3);
    let clients = cluster.serve().await;
    let leader = cluster.leader(&clients).await;
    let (frozen, other) = ((leader + 1) % 3, (leader + 2) % 3);
    let id = async |n: usize| clients[n].status().await.unwrap().member;
    let (frozen_id, other_id) = (id(frozen).await, id(other).await);
    let mut leading = Observer::new(clients[leader].clone(), cluster[leader].launch.data_dir.clone());
    let mut following = Observer::new(clients[other].clone(), cluster[other].launch.data_dir.clone());
    let options = PollOptions { metrics: true, members: false };
    let begun = Instant::now();
    let now = || Moment(begun.elapsed().as_micros() as u64 + 1);

    until("the leader to receive traffic from both followers", async || {
        let seen = leading.poll(Some(cluster[leader].child()), now(), options).await;
        let hears = |member| seen.heard.contains_key(&member);
        if hears(frozen_id) && hears(other_id) { Ok(()) } else { Err(format!("{:?}", seen.heard)) }
    })
    .await;
    cluster[frozen].freeze().await;
    let stopped = now();
    // Wait for ten heartbeats of the live follower. By then, everything that the frozen one sent has been read.
    until("traffic from only the frozen follower to stop", async || {
        let seen = leading.poll(Some(cluster[leader].child()), now(), options).await;
        assert!(seen.listening_since.is_some(), "the leader keeps its quorum and its role");
        let (silent, heard) = (seen.heard[&frozen_id], seen.heard[&other_id]);
        if heard.since(stopped) >= Duration::from_secs(1) && heard.since(silent) >= Duration::from_secs(1) {
            Ok(())
        } else {
            Err(format!("{silent:?} {heard:?}"))
        }
    })
    .await;
    // A follower receives traffic only from the leader, so it cannot detect the other follower's failure.
    let seen = following.poll(Some(cluster[other].child()), now(), options).await;
    assert_eq!(seen.listening_since, None);
    let metrics = seen.metrics.unwrap().unwrap();
    assert!(!metrics.received_bytes.contains_key(&frozen_id) || !metrics.is_leader.unwrap());
    cluster[frozen].thaw();
    let thawed = now();
    until("traffic from the thawed follower to resume", async || {
        let seen = leading.poll(Some(cluster[leader].child()), now(), options).await;
        if seen.heard[&frozen_id] > thawed { Ok(()) } else { Err(format!("{:?}", seen.heard)) }
    })
    .await;
}
