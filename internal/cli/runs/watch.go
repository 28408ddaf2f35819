package runs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type runsLogsCmd struct {
	launchArg
	Follow bool `short:"f" env:"-" help:"Follow the output until the run ends, as runs watch does."`
	call.APIFlags
}

// Run prints a run's output.
func (c *runsLogsCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Follow {
		watch := runsWatchCmd{launchArg: c.launchArg, OutputFlag: call.OutputFlag{Output: "table"}, APIFlags: c.APIFlags}
		return watch.follow(ctx, watcher{Streams: std, followsLog: true})
	}
	return c.withLaunch(ctx, &c.APIFlags, std, c.ID, "", func(a *call.APIClient, id, path string) error {
		var e api.EffectDetail
		if _, err := a.Get(ctx, path, nil, &e); err != nil {
			return err
		}
		if e.Output == "" {
			a.Note("%s has no output: `triggerd runs show %[1]s%s` shows its reports.", id, c.tenantHint(ctx, a, id))
		}
		_, err := io.WriteString(a.Out, output.PlainLines(e.Output))
		return err
	})
}

type runsWatchCmd struct {
	launchArg
	ExitStatus bool `env:"-" hidden:"" help:"Changes nothing: the exit code always tells the result."`
	call.OutputFlag
	call.APIFlags
}

// Help implements kong.HelpProvider.
func (runsWatchCmd) Help() string {
	return `The output goes to standard output, and the run's status and questions to standard error. The exit code is 0 if the run succeeds, and 1 if it fails, is stopped or never starts. Ctrl-C leaves the run going. With --json, only the finished launch is printed.`
}

const (
	watchEvery = 500 * time.Millisecond
	// watchOutage is how long the server may be unreachable, as during a restart.
	watchOutage = 2 * time.Minute
)

// Run follows a run to its end.
func (c *runsWatchCmd) Run(ctx context.Context, std output.Streams) error {
	return c.follow(ctx, watcher{Streams: std})
}

func (c *runsWatchCmd) follow(ctx context.Context, w watcher) error {
	if namesCard(c.ID) {
		time.Sleep(2 * watchEvery) // the previous command may have moved the card, and its launch does not exist yet
	}
	return c.withLaunch(ctx, &c.APIFlags, w.Streams, c.ID, "", func(a *call.APIClient, id, path string) error {
		w.id = id
		w.tenantHint = c.tenantHint(ctx, a, id)
		for heard := time.Now(); ; {
			var text json.RawMessage
			_, err := a.Get(ctx, path, nil, &text)
			switch {
			case err == nil:
				heard = time.Now()
				if ended, err := c.show(&w, text); ended || err != nil {
					return err
				}
			case ctx.Err() == nil && (w.status == "" || !isOutage(err) || time.Since(heard) > watchOutage):
				return err
			}
			select {
			case <-ctx.Done():
				return fmt.Errorf("stopped watching; %s goes on", id)
			case <-time.After(watchEvery):
			}
		}
	})
}

func isOutage(err error) bool {
	if refused, ok := errors.AsType[*client.Error](err); ok {
		return refused.Status >= http.StatusInternalServerError || refused.Status == http.StatusTooManyRequests
	}
	return true
}

// show prints what is new in a launch. If it has ended, the error is its result.
func (c *runsWatchCmd) show(w *watcher, text json.RawMessage) (ended bool, err error) {
	var e api.EffectDetail
	if err := json.Unmarshal(text, &e); err != nil {
		return false, err
	}
	ended = e.State.Over() || e.State.Parked()
	switch {
	case c.ForPeople():
		_, err = io.WriteString(w.Out, output.PlainLines(w.newOutput(e.Output, ended)))
	case ended:
		err = c.Print(w.Out, text)
	}
	if err == nil {
		err = w.printStatus(&e)
	}
	if status := wording.Of(e.Row()).Status; err == nil && ended && status != wording.Done && status != wording.Started {
		err = exit.ErrSilent
	}
	return ended, err
}

// watcher remembers what has been printed of a run.
type watcher struct {
	output.Streams
	id, output, status string
	// tenantHint ends each printed command.
	tenantHint string
	// followsLog leaves an agent's questions to its log.
	followsLog bool
}

// newOutput returns what has not been printed of the output, which may have lost its middle. An
// incomplete line may still change, so it waits for its end or the run's.
func (w *watcher) newOutput(output string, ended bool) string {
	if !ended {
		output = output[:strings.LastIndexByte(output, '\n')+1]
	} else if output != "" && !strings.HasSuffix(output, "\n") {
		output += "\n"
	}
	printed := w.output
	w.output = output
	if printed == "" || output == "" {
		return output
	}
	if !strings.HasPrefix(output, printed) {
		output = runlog.AfterGap(output)
	}
	for i := range len(printed) {
		if rest, ok := strings.CutPrefix(output, printed[i:]); ok {
			return rest
		}
	}
	return "[…]\n" + output
}

// printStatus prints the status if it has changed.
func (w *watcher) printStatus(e *api.EffectDetail) error {
	entry := wording.Of(e.Row())
	switch {
	case e.Waits != "":
		entry.Text = output.LocalTimes(e.Waits)
	case e.State == trigger.StateWaiting:
		entry.Text = output.LocalTimes(entry.Text)
	case entry.Status == wording.Running && e.Output != "": // its latest line
		entry.Text = ""
	}
	question := e.Row().Question()
	status := strings.ToLower(entry.Status.Word) + wording.Colon(entry.Text)
	if question != "" {
		status = strings.ToLower(entry.Status.Word)
	}
	if status+question == w.status {
		return nil
	}
	w.status = status + question
	w.Note("%s %s", w.id, status)
	switch run := e.Row().LatestRun(); {
	case question != "" && w.followsLog && runlog.OfAgent(runlog.Parse(e.Output)):
		w.Note("To read the question and answer it: triggerd runs show %s%s", w.id, w.tenantHint)
	case question != "" && !run.AnswerAtURL:
		return output.PrintBlock(w.Err, "Question", question+"\n\nAnswer: triggerd runs answer "+w.id+" 'TEXT'"+w.tenantHint)
	case question != "":
		return output.PrintBlock(w.Err, "Question", question+"\n\nAnswer at "+run.URL)
	case run.Ended() && run.URL != "":
		w.Note("%s", run.URL)
	}
	return nil
}
