package input

import (
	"bufio"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

// Prompt asks a question, and returns the answer; "" without a terminal.
func Prompt(std output.Streams, question string) string {
	if !term.IsTerminal(int(os.Stdin.Fd())) {
		return ""
	}
	std.Note("%s", question)
	answer, _ := bufio.NewReader(os.Stdin).ReadString('\n')
	return strings.TrimSpace(answer)
}

// BodyMaxBytes is the largest file with fields that is read.
const BodyMaxBytes = 256 << 10

// ReadFile reads a small file, or standard input if the path is -.
func ReadFile(path string) ([]byte, error) {
	text, err := smallfile.ReadOrStdin(path, BodyMaxBytes)
	if err != nil {
		return nil, fmt.Errorf("read the file: %w", err)
	}
	return text, nil
}

// ReadHidden reads a token from the terminal, without showing it.
func ReadHidden() (string, error) {
	text, err := term.ReadPassword(int(os.Stdin.Fd()))
	if err != nil {
		return "", fmt.Errorf("read the token: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}
