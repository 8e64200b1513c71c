use super::*;
use std::collections::BTreeSet;

fn lines(sample: Sample) -> Vec<String> {
    text(sample).lines().map(str::to_owned).collect()
}

#[test]
fn names_are_unique_and_say_what_they_count() {
    let names: BTreeSet<&str> = METRICS.iter().map(|metric| metric.name).collect();
    assert_eq!(names.len(), METRICS.len());
    for metric in METRICS {
        assert!(
            metric.name.starts_with("smt_") || metric.name.starts_with("process_"),
            "{}",
            metric.name
        );
        assert_eq!(
            metric.name.ends_with("_total"),
            metric.kind == Kind::Counter,
            "{}",
            metric.name
        );
        assert!(!metric.help.ends_with('.') && !metric.help.contains('|'), "{}", metric.help);
    }
}

#[test]
fn values_carry_their_labels_and_what_is_unknown_is_left_out() {
    let sample = Sample {
        received: 7,
        refused: vec![("overloaded", 2)],
        peers: vec![PeerSample { place: "0.1/2".into(), connected: true, ..PeerSample::default() }],
        ..Sample::default()
    };
    let lines = lines(sample);
    let has = |wanted: &str| lines.iter().any(|line| line == wanted);
    for wanted in [
        "# TYPE smt_payments_received counter",
        "smt_payments_received_total 7.0",
        "smt_payments_refused_total{kind=\"overloaded\"} 2.0",
        "smt_peer_connected{replica=\"0.1/2\"} 1.0",
        "smt_epoch 0.0",
        "smt_store_sync_seconds_bucket{le=\"+Inf\"} 0",
        "smt_readiness{state=\"ready\"} 0.0",
        "# EOF",
    ] {
        assert!(has(wanted), "{wanted:?} is not in {lines:#?}");
    }
    for absent in [
        "smt_core_answer_seconds ",
        "smt_supply_units{",
        "smt_clock_ahead_seconds ",
        "smt_peer_round_trip",
    ] {
        assert!(!lines.iter().any(|line| line.starts_with(absent)), "{absent}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux's /proc")]
fn the_process_is_measured() {
    let process = Process::read();
    assert!(process.resident_bytes.is_some_and(|bytes| bytes > 1 << 20), "{process:?}");
    assert!(
        process.open_fds.is_some_and(|open| open >= 3 && open <= process.max_fds.unwrap_or(0)),
        "{process:?}"
    );
    assert!(process.cpu_s.is_some(), "{process:?}");
}
