//! Groups the commands in `smt-node --help`, for which clap has no setting.

use clap::Command;

/// The first command of each group, with the group's heading. Commands are listed in the order of
/// their declaration, so a new one cannot be left out.
const GROUPS: [(&str, &str); 5] = [
    ("dev", "Start here"),
    ("verify", "Verify and audit"),
    ("genesis", "Found a network"),
    ("init", "Operate a node"),
    ("explorer", "Other commands"),
];

/// Returns `program` with a help that lists its commands under headings.
#[must_use]
pub fn with_groups(program: Command) -> Command {
    let (header, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let mut list = String::new();
    for command in program.get_subcommands().filter(|command| !command.is_hide_set()) {
        let (name, about) = (command.get_name(), command.get_about().cloned().unwrap_or_default());
        if let Some((_, heading)) = GROUPS.iter().find(|(first, _)| *first == name) {
            list.push_str(&format!("\n{header}{heading}:{header:#}\n"));
        }
        list.push_str(&format!("  {literal}{name:12}{literal:#} {about}\n"));
    }
    let template = format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n{list}\n\
         {header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    program.help_template(template)
}
