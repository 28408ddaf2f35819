package job

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/triggerd/triggerd/internal/text/shellword"
)

// commandIn returns the command to run in dir. If it starts with a relative path that exists only in
// the runner's directory, such as an uncommitted ./agent.sh, that path is made absolute.
func commandIn(dir, command string) string {
	if _, err := os.Stat(filepath.Join(dir, firstWord(command))); dir == "" || err == nil {
		return command
	}
	return Absolute(command)
}

// Absolute makes the path with which a command starts absolute, if the runner's directory has that file.
func Absolute(command string) string {
	program := firstWord(command)
	start, err := os.Getwd()
	if err != nil || !strings.Contains(program, "/") || filepath.IsAbs(program) {
		return command
	}
	if _, err := os.Stat(program); err != nil {
		return command
	}
	return shellword.Quote(start) + "/" + strings.TrimSpace(command)
}

func firstWord(command string) string {
	if words := strings.Fields(command); len(words) > 0 {
		return words[0]
	}
	return ""
}
