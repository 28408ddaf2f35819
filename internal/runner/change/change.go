// Package change is how an agent or a script names its work: in a file that the runner reads after it.
package change

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/runner/untrusted"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// FileEnv is the variable that has the file's path.
const FileEnv = "LAUNCH_CHANGE_FILE"

// The limits are below those of GitHub and Gitea.
const (
	TitleMaxRunes = 200
	textMaxBytes  = 32 << 10
	fileMaxBytes  = 512 << 10
)

// Change describes a round's work. All fields are optional.
type Change struct {
	Title         string `json:"title,omitempty" jsonschema:"the title of the pull request, on one line"`
	Description   string `json:"description,omitempty" jsonschema:"the whole description of the pull request, in Markdown. It replaces the current one"`
	CommitMessage string `json:"commit_message,omitempty" jsonschema:"the message of this round's commit: a subject, a blank line and a body"`
	NoChange      *bool  `json:"no_change,omitempty" jsonschema:"the card needs no change to the code, so end without a pull request"`
	Squash        *bool  `json:"squash,omitempty" jsonschema:"replace all commits of the branch by one with commit_message, if the runner allows that"`
}

// NeedsNone reports whether NoChange is true.
func (c Change) NeedsNone() bool { return c.NoChange != nil && *c.NoChange }

// Squashes reports whether Squash is true.
func (c Change) Squashes() bool { return c.Squash != nil && *c.Squash }

// With returns the change with the fields that a later one supplies. An error names the field.
func (c Change) With(later Change) (Change, error) {
	clean := func(text string) string { return strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")) }
	c.Title = cmp.Or(clean(later.Title), c.Title)
	c.Description = cmp.Or(clean(later.Description), c.Description)
	c.CommitMessage = cmp.Or(clean(later.CommitMessage), c.CommitMessage)
	c.NoChange = cmp.Or(later.NoChange, c.NoChange)
	c.Squash = cmp.Or(later.Squash, c.Squash)
	switch {
	case strings.Contains(c.Title, "\n"), utf8.RuneCountInString(c.Title) > TitleMaxRunes:
		return c, tracker.Fieldf("title", "must be one line of at most %d characters", TitleMaxRunes)
	case len(c.Description) > textMaxBytes:
		return c, tracker.Fieldf("description", "must have at most %d KiB", textMaxBytes>>10)
	case len(c.CommitMessage) > textMaxBytes:
		return c, tracker.Fieldf("commit_message", "must have at most %d KiB", textMaxBytes>>10)
	case c.Squashes() && c.CommitMessage == "":
		return c, tracker.Fieldf("squash", "requires commit_message")
	}
	return c, nil
}

// WithFile is With for the change in a file. A missing or empty file supplies nothing.
func (c Change) WithFile(path string) (Change, error) {
	content, err := untrusted.Read(path, fileMaxBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return c, err
	}
	later, err := parse(content)
	if err != nil {
		return c, err
	}
	return c.With(later)
}

func parse(content []byte) (c Change, err error) {
	if content, err = smallfile.Text(content); err != nil {
		return c, errors.New("it must be in UTF-8")
	}
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.DisallowUnknownFields()
	err = decoder.Decode(&c)
	if errors.Is(err, io.EOF) {
		return c, nil
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Field != "" {
		return c, tracker.Fieldf(wrong.Field, "must be a %s", wrong.Type.Kind())
	}
	if err == nil && len(bytes.TrimSpace(content[decoder.InputOffset():])) > 0 {
		err = errors.New("more follows the object")
	}
	if err != nil {
		return c, fmt.Errorf("it must be one JSON object with title, description, commit_message, no_change or squash (%w)", err)
	}
	return c, nil
}

// Add adds a change to the one in a file, or replaces a malformed one.
func Add(path string, later Change) error {
	earlier, err := Change{}.WithFile(path)
	if err != nil {
		earlier = Change{}
	}
	all, err := earlier.With(later)
	if err != nil {
		return err
	}
	if err := atomicfile.WriteJSON(path, all); err != nil {
		return fmt.Errorf("the change gets its default names, because the directory of $%s is not writable here, as in a sandbox: %w", FileEnv, err)
	}
	return nil
}
