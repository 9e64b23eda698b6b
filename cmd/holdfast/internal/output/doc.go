// Package output formats the text and JSON output of the holdfast command.
//
// All output follows these rules:
//
//   - Standard output is for results, help and the command that runs under the
//     lock. Messages go to standard error, through a [Printer].
//   - A message is one line that starts with "holdfast: ". An error has the form
//     "cause; remedy".
//   - If standard error is a terminal, a status line shows the progress of a
//     wait. Otherwise waiting is silent.
//   - --quiet suppresses everything except errors and --json events. A held lock
//     does not count as an error, because the exit code reports it.
//   - --json prints each line as a JSON object (see [Event]) and is the only
//     machine-readable format. The command's own lines may come between.
//   - Secrets never appear.
//   - Text from the store, such as a label, cannot send escape sequences to the
//     terminal.
package output
