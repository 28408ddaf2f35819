// Package systemd writes the user unit of one clone's runner, and a file with the variables that the runner uses.
package systemd

import (
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// labelMaxBytes limits the part of a unit's name that is the clone's.
const labelMaxBytes = 40

var (
	//go:embed runner.service.tmpl
	unitTemplate string

	notInName = lazyregexp.MustCompile(`[^A-Za-z0-9_]+`)
	plainWord = lazyregexp.MustCompile(`^[\w/.+-]+$`)
)

// Unit is the service of one runner. Its paths are absolute.
type Unit struct {
	// ConfigHome is the user's directory for settings, such as ~/.config.
	ConfigHome string
	// Clone is the top of the checkout, and Program triggerd.
	Clone, Program string
	// Config is the runner's file, if that is not the clone's own.
	Config string
	Env    map[string]string
}

// Name returns the unit's name, without its suffix. Clones whose directories have the same name get different ones.
func (u Unit) Name() string {
	label := notInName.ReplaceAllString(filepath.Base(u.Clone), "-")
	return fmt.Sprintf("triggerd-%.*s-%.4x", labelMaxBytes, label, sha256.Sum256([]byte(u.Clone+"\x00"+u.Config)))
}

// Path returns where systemd finds the unit.
func (u Unit) Path() string {
	return filepath.Join(u.ConfigHome, "systemd", "user", u.Name()+".service")
}

// EnvPath returns where the variables are. That is beside triggerd's login, which every sandbox hides.
func (u Unit) EnvPath() string { return filepath.Join(u.ConfigHome, u.envFile()) }

func (u Unit) envFile() string { return filepath.Join("triggerd", "runners", u.Name()+".env") }

// Write creates or replaces both files, which only the user can read.
func (u Unit) Write() error {
	env, err := u.envText()
	if err != nil {
		return err
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(u.Path()), 0o700), os.MkdirAll(filepath.Dir(u.EnvPath()), 0o700)); err != nil {
		return err
	}
	if err := write(u.EnvPath(), env); err != nil {
		return err
	}
	return write(u.Path(), u.text())
}

func write(path, text string) error {
	return atomicfile.Write(path, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}

// envText returns the variables in a form that systemd and a shell read alike.
func (u Unit) envText() (string, error) {
	escaper := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`")
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(u.Env)) {
		if !utf8.ValidString(u.Env[name]) {
			return "", fmt.Errorf("the value of %s is not UTF-8, which systemd requires: change or unset it", name)
		}
		text.WriteString(name + `="` + escaper.Replace(u.Env[name]) + "\"\n")
	}
	return text.String(), nil
}

func (u Unit) text() string {
	dir := u.Clone
	command := []string{u.Program, "bots", "run"}
	if u.Config != "" {
		command = append(command, "--config", u.Config)
	}
	// Only an argument can have every character.
	if !fitsSetting(dir) {
		command = append([]string{"/bin/sh", "-c", `cd "$0" && exec "$@"`, dir}, command...)
		dir = "/"
	} else if !fitsSetting(u.Program) || strings.ContainsAny(u.Program, `"'\$`) {
		command = append([]string{"/bin/sh", "-c", `exec "$0" "$@"`}, command...)
	}
	for i, word := range command {
		command[i] = argument(word)
	}
	env := "%E/" + u.envFile()
	if fitsSetting(u.EnvPath()) { // the setting is a glob
		env = strings.NewReplacer("%", "%%", `\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(u.EnvPath())
	}
	return strings.NewReplacer(
		"{clone}", argument(u.Clone), "{directory}", strings.ReplaceAll(dir, "%", "%%"), "{variables}", env, "{command}", strings.Join(command, " "),
	).Replace(unitTemplate)
}

// fitsSetting reports whether a path can be the value of a setting that has neither quotes nor escapes.
func fitsSetting(path string) bool {
	return utf8.ValidString(path) && !strings.ContainsFunc(path, unicode.IsControl) && strings.TrimRight(path, ` \`) == path
}

// argument returns a text as one word of ExecStart.
func argument(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	// systemd knows all of Go's escapes.
	return strings.NewReplacer("%", "%%", "$", "$$").Replace(strconv.Quote(text))
}
