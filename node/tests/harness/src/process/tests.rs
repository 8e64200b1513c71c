use super::*;

const LONG: Duration = Duration::from_secs(60);

fn shell(script: &str) -> Process {
    let mut command = Command::new("sh");
    command.args(["-c", script]);
    Process::spawn("a script", command, None).unwrap()
}

#[test]
fn a_program_is_waited_for_and_ended() {
    let script =
        "trap 'echo counts; exit' TERM; echo noise; echo ready 7; while :; do sleep 0.05; done";
    // It outlives the thread that asked for it.
    let mut process = std::thread::spawn(|| shell(script)).join().unwrap();
    assert_eq!(process.ready::<u32>(LONG).unwrap(), 7);
    process.check_running().unwrap();
    assert_eq!(process.stop(), ["counts"]);
}

#[test]
fn one_that_ends_or_says_nothing_is_told_with_its_log() {
    let error = shell("echo no place left >&2; exit 3").ready::<u32>(LONG).unwrap_err().to_string();
    assert!(
        error.contains("a script ended before it was ready") && error.contains("no place left"),
        "{error}"
    );
    let error = shell("exec sleep 60").ready::<u32>(Duration::ZERO).unwrap_err().to_string();
    assert!(error.contains("was not ready in time"), "{error}");
}

#[test]
fn ready_line_names_the_endpoint() {
    let process =
        shell(r#"printf '%s\n' '' ready 'ready {}' '{"rpc":"a"}' 'ready {"rpc":"b","peer":"c"}'"#);
    assert_eq!(process.ready::<Ready>(LONG).unwrap().rpc, "b");
}
