package proc

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/windows"
)

func isBatchFile(path string) bool {
	ext := strings.ToLower(filepath.Ext(strings.TrimRight(path, ". ")))
	return ext == ".bat" || ext == ".cmd"
}

// startBatchFile runs a batch file in cmd.exe. Windows would do so too, but with the quoting of
// ordinary programs, under which an argument such as a&b runs the command b.
func startBatchFile(path string, args []string, attr *os.ProcAttr) (*os.Process, error) {
	system, err := windows.GetSystemDirectory()
	if err != nil {
		return nil, err
	}
	if path, err = filepath.Abs(path); err != nil {
		return nil, err
	}
	line := quoteForBatch(path)
	for _, arg := range args[1:] {
		line += " " + quoteForBatch(arg)
	}
	if strings.ContainsAny(line, "\r\n") || strings.Count(line, "%") > 1 { // Quotes protect neither.
		return nil, errors.New("cmd.exe would interpret a line break or a pair of % in the arguments; pass that text in an environment variable")
	}
	attr.Sys.CmdLine = `cmd.exe /d /v:off /s /c "` + line + `"`
	return os.StartProcess(filepath.Join(system, "cmd.exe"), nil, attr)
}

// quoteForBatch leaves plain words alone, because a batch file sees the quotes.
func quoteForBatch(arg string) string {
	if arg != "" && !strings.ContainsAny(arg, " \t\"&|<>^(),;=") {
		return arg
	}
	// The program to which the batch file passes an argument halves the backslashes before a quote.
	parts := strings.Split(arg, `"`)
	for i, part := range parts {
		parts[i] += part[len(strings.TrimRight(part, `\`)):]
	}
	return `"` + strings.Join(parts, `""`) + `"`
}
