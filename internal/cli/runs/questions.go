package runs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/model/consent"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/botkit"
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
func (c *runsAskCmd) Run(ctx context.Context, std output.Streams) error {
	run, err := AttachRun()
	if err != nil {
		return err
	}
	answer, err := run.AskAndWait(ctx, c.Question)
	if err != nil {
		return fmt.Errorf("no answer: %w", err)
	}
	text := answer.Text
	if output.Terminal(std.Out) {
		text = output.PlainLines(text)
	}
	_, err = fmt.Fprintln(std.Out, text)
	return err
}

// AttachRun returns the run whose script has started this process.
func AttachRun() (*botkit.Run, error) {
	if !call.InRun() {
		return nil, errors.New(call.ReportURLEnv + " is not set: this command works only inside a run, such as a script of `triggerd bots run`")
	}
	run, err := botkit.Attach(os.Getenv(call.ReportURLEnv))
	if err != nil {
		return nil, call.ErrBadReportURL
	}
	run.MaskAlso(call.RunSecrets)
	return run, nil
}

type runsAnswerCmd struct {
	launchArg
	Text []string `arg:"" help:"The answer."`
	call.APIFlags
}

// Run answers the open question of a run.
func (c *runsAnswerCmd) Run(ctx context.Context, std output.Streams) error {
	return c.withLaunch(ctx, &c.APIFlags, std, c.ID, "answer", func(a *call.APIClient, _, path string) error {
		return sendAnswer(ctx, a, path, api.AnswerBody{Text: strings.Join(c.Text, " ")})
	})
}

// sendAnswer answers a question, and says which request that has decided.
func sendAnswer(ctx context.Context, a *call.APIClient, path string, body api.AnswerBody) error {
	var out api.Answered
	if err := a.Create(ctx, path, body, &out); err != nil {
		return err
	}
	row := out.Effect.Row()
	if answer := row.Reply(out.ID); answer != nil && answer.Confirms {
		if err := a.Say("%s %s", wording.QuestionLine(answer.Question, true), wording.Settled(answer)); err != nil {
			return err
		}
	}
	return a.Say("%s", wording.Answered(out.Effect.Bot, row, out.ID))
}

type runsApproveCmd struct {
	launchArg
	Yes bool `env:"-" help:"Don't ask on a terminal."`
	call.APIFlags
}

// Run allows the request that it has printed, and no later one.
func (c *runsApproveCmd) Run(ctx context.Context, std output.Streams) error {
	const heldHint = "a held launch is approved with `triggerd launches release`"
	err := c.withLaunch(ctx, &c.APIFlags, std, c.ID, "answer", func(a *call.APIClient, id, path string) error {
		var e api.Effect
		if _, err := a.Get(ctx, strings.TrimSuffix(path, "/answer"), nil, &e); err != nil {
			return err
		}
		request := e.Row().Question()
		if request == "" || !e.Run.Confirm {
			return fmt.Errorf("%s requests no permission: a question is answered with `triggerd runs answer`, and %s", id, heldHint)
		}
		if _, err := fmt.Fprintf(a.Out, "%s\n\n", output.PlainLines(request)); err != nil {
			return err
		}
		asks := !c.Yes && output.Terminal(a.Out)
		if asks && consent.Of(input.Prompt(std, "Allow it once? [y/N]")) == consent.None {
			return errors.New("the request is still open")
		}
		return sendAnswer(ctx, a, path, api.AnswerBody{Text: string(consent.Once), Question: request})
	})
	if _, none := errors.AsType[*call.MissingError](err); none {
		return fmt.Errorf("%w; %s", err, heldHint)
	}
	return err
}
