// Package workspace fills the workspace octo-org of a server with a board as a small team has it:
// issues from GitHub, bots that run, ask, fail or don't answer, and triggers. It is for looking at
// the pages, and for their tests.
package workspace

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// secret signs the launches of all bots here.
const secret = "whsec_c2FtcGxlLXNhbXBsZS1zYW1wbGUtc2FtcGxlIQ==" //nolint:gosec // it protects nothing

// What the implementer asks and reports about the new languages, in Markdown.
const (
	question = "Galician (`gl`) has no greeting yet. Which one should it get?\n\n" +
		"1. **Spanish**, which most of its speakers read\n2. **Portuguese**, which is closer\n3. **English**, like other unknown languages"
	result = "Added Spanish and Portuguese, with a test for each.\n\n- `pt-BR` gets the greeting of `pt`\n- Galician falls back to Spanish"
)

// Bots serves each bot below a path of its name.
func Bots() (http.Handler, error) {
	mux := http.NewServeMux()
	dir, err := os.MkdirTemp("", "sample")
	if err != nil {
		return nil, err
	}
	for name, work := range map[string]botkit.Work{
		"triage": func(_ context.Context, run *botkit.Run) error {
			if labels := run.Event.After.Labels; len(labels) > 0 {
				run.Say("It is about: " + strings.Join(labels, ", "))
			}
			return nil
		},
		"implementer": implement,
		"reviewer": func(ctx context.Context, run *botkit.Run) error {
			if strings.HasPrefix(run.Card.Title, "README") {
				run.Say("Reading 4 changed files")
				return untilStopped(ctx)
			}
			run.Say("2 comments on the pull request")
			return nil
		},
	} {
		keys, err := botkit.OpenKeys(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		h, err := botkit.NewHandler(secret, keys, work)
		if err != nil {
			return nil, err
		}
		mux.Handle("/"+name, h)
	}
	mux.HandleFunc("/docs-writer", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "the repository is archived", http.StatusUnprocessableEntity)
	})
	mux.HandleFunc("/deployer", func(http.ResponseWriter, *http.Request) {
		panic(http.ErrAbortHandler) // it gives no answer
	})
	return mux, nil
}

func implement(ctx context.Context, run *botkit.Run) error {
	if strings.Contains(run.Card.Title, "Spanish") {
		if _, err := run.AskAndWait(ctx, question); err != nil {
			return err
		}
		run.Link("https://github.com/acme/greeter/pull/53")
		run.SetWork(trigger.RunWork{Branch: "triggerd/implementer/acme-greeter-27", Commits: 2})
		run.SetUsage(trigger.RunUsage{InputTokens: new(int64(48_200)), OutputTokens: new(int64(3150))})
		run.SetResult(result)
		return nil
	}
	if strings.HasPrefix(run.Card.Title, "Good morning") {
		run.Link("https://github.com/acme/greeter/pull/52")
		run.Say("The greeting now uses the time zone of the request")
		return nil
	}
	for _, line := range []string{"Reading the code", "Found it: the default is set after the header is read", "Writing a test for the fallback"} {
		run.Say(line)
		select {
		case <-ctx.Done():
			return errors.New("stopped")
		case <-time.After(2500 * time.Millisecond):
		}
	}
	return untilStopped(ctx)
}

func untilStopped(ctx context.Context) error {
	<-ctx.Done()
	return errors.New("stopped")
}
