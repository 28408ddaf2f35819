package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/server/api"
)

type runsAskCmd struct {
	Question string `arg:"" help:"The question: Markdown of up to 16 KiB."`
}

// Help implements kong.HelpProvider.
func (runsAskCmd) Help() string {
	return `It waits through restarts of the server, and fails if the run is stopped. If it is interrupted, the question stays open.

    branch=$(triggerd runs ask 'Which branch?')`
}

// Run asks a question and prints the answer.
func (c *runsAskCmd) Run(ctx context.Context, std streams) error {
	run, err := attachRun()
	if err != nil {
		return err
	}
	answer, err := run.AskAndWait(ctx, c.Question)
	if err != nil {
		return fmt.Errorf("no answer: %w", err)
	}
	text := answer.Text
	if terminal(std.out) {
		text = plainLines(text)
	}
	_, err = fmt.Fprintln(std.out, text)
	return err
}

// attachRun returns the run whose script has started this process.
func attachRun() (*botkit.Run, error) {
	if !inRun() {
		return nil, errors.New(reportURLEnv + " is not set: this command works only inside a run, such as a script of `triggerd bots run`")
	}
	run, err := botkit.Attach(os.Getenv(reportURLEnv))
	if err != nil {
		return nil, errBadReportURL
	}
	return run, nil
}

type runsAnswerCmd struct {
	launchArg
	Text []string `arg:"" help:"The answer."`
	apiFlags
}

// Run answers the open question of a run.
func (c *runsAnswerCmd) Run(ctx context.Context, std streams) error {
	return c.withLaunch(ctx, &c.apiFlags, std, c.ID, "answer", func(a *apiClient, _, path string) error {
		var out api.Answered
		if err := a.Create(ctx, path, api.AnswerBody{Text: strings.Join(c.Text, " ")}, &out); err != nil {
			return err
		}
		return a.say("%s", wording.Answered(out.Effect.Bot, out.Effect.Row(), out.ID))
	})
}
