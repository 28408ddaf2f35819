package triggers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/convert"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// ConvertCmd is `triggerd convert`.
type ConvertCmd struct {
	Paths      []string `arg:"" optional:"" help:"A clone, a directory of workflows, workflow files or a labeler's configuration; by default the current clone."`
	Board      string   `env:"-" help:"The board of the triggers; by default the first repository's name." placeholder:"BOARD"`
	Repository []string `env:"-" help:"A repository whose issues and pull requests the triggers change, such as octo/hello; by default that of origin. Repeat the flag for repositories that share the triggers." placeholder:"REPO"`
	Policy     string   `env:"-" help:"The name of the file's policy. With it, apply disables the triggers that a later version of the file lacks." placeholder:"NAME"`
	Closed     string   `env:"-" help:"The connection's column for closed issues." default:"done" placeholder:"COLUMN"`
	NotPlanned string   `env:"-" help:"Its column for issues that are closed as not planned. If it is empty, stale issues close as completed." default:"dropped" placeholder:"COLUMN"`
}

// Run prints the triggers, and reports on standard error. It fails if a file is broken, after converting the others.
func (c *ConvertCmd) Run(ctx context.Context, std output.Streams) error {
	clone, err := cloneOf(c.Paths)
	if err != nil {
		return err
	}
	target, err := c.target(ctx, clone)
	if err != nil {
		return exit.UsageError{Err: err}
	}
	files := clone.find(c.Paths)
	if len(files) == 0 {
		return errors.New("found no workflow in .github, .gitea or .forgejo: run the command in a clone, or name a directory or files")
	}
	result := convert.Files(target, files, clone.open)
	text, err := result.YAML()
	if err != nil {
		return err
	}
	if _, err := io.WriteString(std.Out, text); err != nil {
		return err
	}
	for _, line := range result.Report() {
		std.Note("%s", line)
	}
	if result.Failed() {
		return errors.New("the output lacks the triggers of the files with errors: fix those files, and convert again")
	}
	return nil
}

func (c *ConvertCmd) target(ctx context.Context, clone clone) (convert.Target, error) {
	repositories, err := c.repositories(ctx, clone)
	if err != nil {
		return convert.Target{}, err
	}
	target := convert.Target{
		Board:        cmp.Or(c.Board, tracker.NameFor(path.Base(repositories[0]))),
		Repositories: repositories,
		Policy:       c.Policy,
		Closed:       strings.TrimSpace(c.Closed),
		NotPlanned:   strings.TrimSpace(c.NotPlanned),
	}
	switch {
	case target.Policy != "" && !tracker.ValidName(target.Policy):
		return target, errors.New("--policy must be a name such as housekeeping")
	case !tracker.ValidName(target.Board):
		return target, errors.New("--board must be the name of a board, such as hello")
	case target.Closed == "":
		return target, errors.New("--closed must name a column")
	}
	return target, nil
}

// repositories returns those of the flag, each once, or else that of the clone's origin.
func (c *ConvertCmd) repositories(ctx context.Context, clone clone) ([]string, error) {
	var names []string
	for _, text := range slices.DeleteFunc(slices.Clone(c.Repository), func(text string) bool { return text == "" }) {
		named, err := address.Parse(text)
		if err != nil || !tracker.IsRepo(named.Repository()) {
			return nil, errors.New("--repository must name one repository, such as octo/hello: repeat the flag for each")
		}
		names = append(names, named.Repository())
	}
	names = tracker.UniqueFold(names)
	if len(strings.Join(names, "")) > convert.RepositoriesMaxBytes {
		return nil, fmt.Errorf("--repository: the names exceed %d bytes: divide the repositories among several files", convert.RepositoriesMaxBytes)
	}
	if len(names) > 0 {
		return names, nil
	}
	origin, _ := git.Tree{Dir: clone.top}.Run(ctx, "config", "--get", "remote.origin.url")
	if name := git.ParseURL(origin).Repository; tracker.IsRepo(name) {
		return []string{name}, nil
	}
	return nil, errors.New("the remote origin is missing, or names no repository: pass --repository, such as --repository octo/hello")
}
