//! Checks the files that operators copy (unit, Compose file, dashboard, guide) against the program.
use crate::support::net::PROGRAM;
use serde_json::Value;
use smt_api::methods::METHODS;
use smt_server::metrics::{self, METRICS};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Command;

fn file(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)).unwrap()
}

/// Names in a query: metrics, functions, labels, words of grammar.
fn names(query: &str) -> Vec<&str> {
    let parts = query.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_'));
    parts.filter(|name| name.starts_with(|c: char| c.is_ascii_alphabetic())).collect()
}

/// A query may only speak of metrics that are served, and of labels that they have.
fn check_query(query: &str) {
    const GRAMMAR: [&str; 13] = [
        "rate",
        "increase",
        "sum",
        "by",
        "abs",
        "or",
        "and",
        "unless",
        "on",
        "avg_over_time",
        "histogram_quantile",
        "min_over_time",
        "instance",
    ];
    // What stands in quotes is a value.
    let bare: String = query.split('"').step_by(2).collect::<String>().replace("_bucket", "");
    let metrics: Vec<_> =
        METRICS.iter().filter(|metric| names(&bare).contains(&metric.name)).collect();
    assert!(!metrics.is_empty(), "no metric of ours in {query}");
    for name in names(&bare) {
        let known = metrics.iter().any(|metric| metric.name == name || metric.label == Some(name));
        assert!(known || GRAMMAR.contains(&name), "{name:?} in {query}");
    }
}

#[test]
fn the_dashboard_asks_for_metrics_that_are_served() {
    let board: Value = serde_json::from_str(&file("node/deploy/grafana.json")).unwrap();
    let panels = board["panels"].as_array().unwrap();
    assert!(panels.len() > 10);
    for panel in panels {
        let targets = panel["targets"].as_array().unwrap();
        assert!(!targets.is_empty(), "{panel}");
        targets.iter().for_each(|target| check_query(target["expr"].as_str().unwrap()));
    }
    let wrong =
        std::panic::catch_unwind(|| check_query("rate(smt_payments_total{kind=\"final\"}[1m])"));
    assert!(wrong.is_err(), "a label of another metric is found");
}

#[test]
fn the_guide_has_the_table_of_metrics_and_no_word_that_the_program_does_not_know() {
    let table = metrics::markdown();
    assert!(
        file("docs/reference/metrics.md").contains(&table),
        "renew the table in metrics.md:\n{table}"
    );
    let pages = [
        "network",
        "deployment",
        "monitoring",
        "storage",
        "seats",
        "upgrades",
        "proof-keys",
        "runbooks",
        "restart",
    ];
    let guide = pages.map(|page| file(&format!("docs/operate/{page}.md"))).concat();
    let known: BTreeSet<&str> = METRICS
        .iter()
        .map(|metric| metric.name)
        .chain(METHODS.iter().map(|method| method.name))
        .collect();
    for name in names(&guide)
        .into_iter()
        .filter(|name| name.starts_with("smt_") || name.starts_with("admin_"))
    {
        // The crate's name, in log filters; and what a group of names begins with.
        let is_known = known.contains(name) || name == "smt_node";
        let is_start = name.ends_with('_') && known.iter().any(|known| known.starts_with(name));
        assert!(is_known || is_start, "{name} in docs/operate");
    }
}

#[test]
fn each_alert_asks_for_metrics_that_are_served_and_has_a_runbook() {
    let (rules, runbooks) = (file("node/deploy/alerts.yml"), file("docs/operate/runbooks.md"));
    let sections = runbooks.split("\n## ").filter_map(|section| section.split_once('\n'));
    let sections: BTreeMap<String, &str> =
        sections.map(|(title, text)| (title.to_lowercase().replace(' ', "-"), text)).collect();
    let alerts: Vec<&str> = rules.split("- alert: ").skip(1).collect();
    assert!(alerts.len() > 8, "{alerts:?}");
    for alert in alerts {
        let field =
            |name: &str| alert.lines().find_map(|line| line.trim().strip_prefix(name)).unwrap();
        let name = alert.lines().next().unwrap();
        if !field("expr: ").starts_with("up{") {
            check_query(field("expr: "));
        }
        assert!(
            sections[field("runbook: operate/runbooks.html#")].contains(&format!("`{name}`")),
            "{name}"
        );
    }
}

/// The settings that `smt-node run` would have with these arguments and this environment.
fn settings(arguments: &[String], environment: &BTreeMap<String, String>) -> String {
    let (run, flags) = arguments.split_first().unwrap();
    assert_eq!(run, "run");
    let mut command = Command::new(PROGRAM);
    let output = command.arg("config").args(flags).env_clear().envs(environment).output().unwrap();
    assert!(output.status.success(), "{flags:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_unit_starts_a_replica_with_flags_that_exist() {
    let unit = file("node/deploy/smt-node@.service").replace("%i", "0-1");
    let mut section = "";
    let mut values: BTreeMap<(&str, &str), &str> = BTreeMap::new();
    for line in unit.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            Some(name) => section = name,
            None => {
                let (key, value) = line.split_once('=').unwrap();
                assert!(values.insert((section, key), value).is_none(), "{key} stands twice");
            }
        }
    }
    let start: Vec<String> =
        values[&("Service", "ExecStart")].split(' ').map(str::to_owned).collect();
    assert!(start[0].ends_with("/smt-node"));
    let settings = settings(&start[1..], &BTreeMap::new());
    let state = values[&("Service", "StateDirectory")];
    for line in
        [format!("state = \"/var/lib/{state}\""), "keys = \"/etc/smt/keys/0-1.key\"".to_owned()]
    {
        assert!(settings.lines().any(|other| other == line), "{line} is not in {settings}");
    }
    let patience: u64 = values[&("Service", "TimeoutStopSec")].parse().unwrap();
    assert!(patience > 5, "a node may take 5 s to stop");
}

/// A start that permits itself would also do so when its volume is missing.
#[test]
fn no_deployment_permits_a_first_start_by_itself() {
    let templates =
        ["_helpers.tpl", "_node.tpl", "replicas.yaml"].map(|name| format!("helm/templates/{name}"));
    let others = ["smt-node@.service", "compose.yml", "compose.tls.yml", "Dockerfile"];
    for name in templates.iter().map(String::as_str).chain(others) {
        let text = file(&format!("node/deploy/{name}"));
        assert!(
            text.lines().all(|line| line.starts_with('#') || !line.contains("first-start")),
            "{name}"
        );
    }
    let values: Value = serde_saphyr::from_str(&file("node/deploy/helm/values.yaml")).unwrap();
    assert!(texts(&values["replicas"]["firstStart"]).is_empty());
}

fn texts(list: &Value) -> Vec<String> {
    list.as_array().unwrap().iter().map(|text| text.as_str().unwrap().to_owned()).collect()
}

/// `scripts/test deployments` starts the containers.
#[test]
fn containers_of_the_compose_file_share_only_the_public_volume() {
    let compose: Value = serde_saphyr::from_str(&file("node/deploy/compose.yml")).unwrap();
    let services = compose["services"].as_object().unwrap();
    assert_eq!(services.len(), 4);
    for (name, service) in services {
        assert_eq!(texts(&service["volumes"]), ["net:/net".to_owned(), format!("{name}:/state")]);
        assert!(compose["volumes"].get(name).is_some(), "{name}");
        // Its last command starts the node, or each of an operator's nodes.
        let script = texts(&service["command"]).remove(0);
        let start = script.rsplit_once("smt-node ").unwrap().1.split(" &").next().unwrap();
        let start: Vec<String> =
            start.split_whitespace().filter(|word| *word != "\\").map(str::to_owned).collect();
        let settings = settings(&start, &BTreeMap::new());
        let keys: Vec<&str> = settings.lines().filter(|line| line.ends_with(".key\"")).collect();
        assert!(matches!(keys[..], [key] if key.contains(" = \"/state/")), "{name}: {keys:?}");
    }
}
