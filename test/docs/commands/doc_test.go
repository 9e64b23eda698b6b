//go:build unix

// Package commands runs the shell commands of the tutorial, the page of mistakes and the
// guides with the real holdfast command.
//
// # Pages
//
// The commands of a page run in order, in one bash and one temporary directory.
//
//   - In an sh block, each command must exit with 0. Its output is not compared.
//   - In a console block, a command starts with "$ " and is followed by its output, with
//     standard error. It may fail only if the next command is "echo $?".
//   - A command can have several lines, as in a script.
//   - After a command that ends with "&", the test waits for the output that the page
//     shows. Later output of that job belongs to the command during which it appears.
//   - In output, "…" stands for any text in a line, and a line with only "…" for any
//     lines. The widths of spaces and empty lines are not compared.
//   - Blocks of go, json and text are left to other tests. Any other block, such as yaml,
//     must be fetched with page.blocks and checked. Each block must name its language.
//
// # Tests
//
// A page with such blocks has a test in a file of its own, which supplies what a reader
// would already have:
//
//	func TestBackupGuide(t *testing.T) {
//		p := openPage(t, "guides/backup.md")
//		p.redis("localhost:6379")
//		p.program("./backup.sh", "echo done")
//		p.varies(token)
//		p.run()
//	}
//
// The methods of page are in setup_test.go. A command that cannot be run is given to
// page.instead with another check. A test that depends on real time goes into a file
// named TOPIC_soak_test.go. Other tests wait for events, with page.before or
// page.background.
//
// # Isolation
//
// The shell inherits no variables, and its home is temporary. Its PATH has holdfast, a few
// basic tools and those that the test adds. A command is refused if it has an address
// that the test has not replaced with one of its own, or uses a default address.
package commands
