// Package botkit helps to write bots in Go. A bot is one function, which does the work of a
// launch. Handler serves it to triggerd, and Puller fetches launches for it.
//
// This package is meant for import; see docs/embedding.md.
package botkit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/text/secrets"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Work does the work of one launch. It returns nil if that succeeded. The text of an error is
// shown beside the card. ctx ends when the run should stop (ErrStopped, ErrUnreachable), or when the
// process shuts down. An error is a failure, unless it follows ErrStopped or is a *DeferredError.
type Work func(ctx context.Context, run *Run) error

// ErrStopped is the cause with which a run's context ends: a person stopped the run, or triggerd
// has given it up.
var ErrStopped = errors.New("the run was stopped")

// ErrUnreachable is wrapped by the cause with which a run's context ends if no report reached triggerd
// for the bot's silent_after. The run then counts as lost, and another one may take its place.
var ErrUnreachable = errors.New("triggerd could not be reached")

// ErrGoesOn is what Work returns if somebody else will report the end of the run.
var ErrGoesOn = errors.New("the run continues elsewhere")

// ErrBroken is wrapped by an error of Work if no launch can succeed at present. The run fails, and a
// Puller waits before it fetches the next launch: 30 seconds at first, and up to 32 minutes. An unattended one
// defers the run instead.
var ErrBroken = errors.New("the bot cannot run")

const (
	// BeatDefault is how often a run reports although there is no news. By the answer it learns that
	// it should stop.
	BeatDefault = 5 * time.Second
	// newsEvery is how often it reports at most while there is news.
	newsEvery = 2 * time.Second
	// reportTimeout limits one report.
	reportTimeout = 10 * time.Second
	// silentDefault is BotSpec.SilentAfter's default.
	silentDefault = 30 * time.Minute
	// endPatience is how long the end of a run is retried at least, and shutdownPatience how long if
	// the process is shutting down.
	endPatience      = time.Hour
	shutdownPatience = 30 * time.Second
)

// Run is a launch that is being worked on. It is safe for concurrent use.
//
// Secrets are masked in all that it sends: its report URL, the bot's token or secret, the values of
// environment variables with names such as API_KEY, and tokens of well-known services.
type Run struct {
	trigger.LaunchBody
	// Key is the same in every attempt of a launch.
	Key string
	// Raw is the body as it came.
	Raw []byte

	client  *http.Client
	silent  time.Duration // a run that can't report for so long has to stop
	every   time.Duration // between reports without news
	secrets []string

	moreSecrets atomic.Pointer[func() []string] // see MaskAlso

	news     *news
	output   *output
	inbox    inbox
	deferral atomic.Pointer[DeferredError] // see noteDeferral
	result   atomic.Pointer[string]
	// open is the question of the run that triggerd has, whichever process asked it.
	open atomic.Pointer[string]
	// sending is held while news are sent, so that they keep their order.
	sending sync.Mutex

	// unattended is Puller.Unattended. Then shutdown is closed when the Puller shuts down, and cardRev is
	// trigger.Report.CardRev.
	unattended bool
	shutdown   <-chan struct{}
	cardRev    atomic.Int64

	// These observers may be nil.
	outage          func(*Run, error)
	succeeded       func(*Run)
	questionChanged func(string)
	deferred        func(DeferredError)
	inOutage        bool // guarded by sending
}

func newRun(key string, raw []byte, silent, every time.Duration, secret string) (*Run, error) {
	r := &Run{
		Key: key, Raw: raw, client: http.DefaultClient, silent: silent, every: cmp.Or(every, BeatDefault),
		news: &news{added: make(chan struct{}, 1)}, output: &output{},
	}
	if err := json.Unmarshal(raw, &r.LaunchBody); err != nil {
		return nil, fmt.Errorf("the launch %s is not valid JSON: %w", key, err)
	}
	r.secrets = append(secrets.OfEnviron().Values(), secret, credential(r.ReportURL))
	return r, nil
}

// Say shows a line of text beside the card.
func (r *Run) Say(text string) { r.news.add(trigger.RunGoing, text, r.news.keepQuestions.Load()) }

// Ask says that the run waits for a person, with a question in Markdown. The next Say ends that, and so
// does an answer, which Replies returns.
func (r *Run) Ask(text string) { r.news.add(trigger.RunNeedsInput, text, r.news.keepQuestions.Load()) }

// Link shows the URL of a page about the run.
func (r *Run) Link(url string) {
	r.news.attach(func(latest *trigger.Report) { latest.URL = url })
}

// Output returns the writer for the run's log. The run's page shows 64 KiB of it: the beginning and the end.
func (r *Run) Output() io.Writer { return r.output }

// do works on the launch, reports while it does, and then reports the end.
func (r *Run) do(ctx context.Context, work Work) error {
	running, stop := context.WithCancelCause(ctx)
	beats := make(chan struct{})
	go func() {
		defer close(beats)
		r.beat(running, stop)
	}()
	err := safely(func() error { return work(running, r) })
	cause := context.Cause(running)
	stop(nil)
	<-beats
	if errors.Is(err, ErrGoesOn) {
		return nil
	}
	end, err := r.endReport(err, cause)
	finishErr := r.finish(ctx, end, end.State == trigger.RunFailed && cause == nil)
	switch deferral := r.deferral.Load(); {
	case deferral != nil:
		err = deferral
	case end.State == trigger.RunDeferred && errors.Is(finishErr, errRefused):
		err = fmt.Errorf("%w (%w)", err, errNoDeferrals)
		end.State = trigger.RunFailed
		end.Text = err.Error()
		finishErr = r.finish(ctx, end, true)
	case end.State == trigger.RunSucceeded && finishErr == nil && r.succeeded != nil:
		r.succeeded(r)
	}
	return errors.Join(err, finishErr)
}

// setOpen records the run's open question; "" if it has none.
func (r *Run) setOpen(question string) {
	if *cmp.Or(r.open.Swap(&question), new("")) != question && r.questionChanged != nil {
		r.questionChanged(question)
	}
}

// OpenQuestion returns the question that was open at the run's latest report; "" if none was.
func (r *Run) OpenQuestion() string { return *cmp.Or(r.open.Load(), new("")) }

func (r *Run) waiting() bool { return r.OpenQuestion() != "" }

// finish sends the remaining news, the output and the end of the run. It outlasts an outage, and
// continues for shutdownPatience after ctx has ended.
//
// With mayBeStopped, the run ends as stopped if triggerd wants it to stop. Work that waits for an answer
// learns of a stop before the next heartbeat does, and then fails.
func (r *Run) finish(ctx context.Context, end trigger.Report, mayBeStopped bool) error {
	patient, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		sleep(patient, shutdownPatience)
		cancel()
	})()
	r.output.close()
	var outputErr error
	err := retrySend(patient, max(r.silent, endPatience), func(ctx context.Context) error {
		r.sending.Lock()
		defer r.sending.Unlock()
		if _, err := r.sendNews(ctx, r.news.take()); err != nil {
			return err
		}
		if mayBeStopped {
			stopped, err := r.report(ctx, trigger.Report{})
			if err != nil {
				return err
			}
			if stopped {
				end.State = trigger.RunStopped
			}
		}
		outputErr = r.sendOutput(ctx) // before the end, so that whoever sees the end finds it
		_, err := r.report(ctx, end)
		return err
	})
	if err != nil {
		return fmt.Errorf("report the end of the run: %w", err)
	}
	if outputErr != nil { // only briefly: a proxy may never let it pass
		_ = retrySend(patient, reportTimeout, r.sendOutput)
	}
	return nil
}

// beat reports news, and that the run goes on, until ctx ends. It stops the run if triggerd wants
// that, or if nothing could be reported for so long that triggerd has given the run up.
func (r *Run) beat(ctx context.Context, stop context.CancelCauseFunc) {
	heard := time.Now()
	var outputSent time.Time
	wait := min(r.every, r.silent/4)
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.news.added:
		case <-time.After(wait):
		}
		var stopped bool
		var err error
		r.sending.Lock()
		if updates := r.news.take(); len(updates) > 0 {
			stopped, err = r.sendNews(ctx, updates)
		} else { // an empty report keeps what others have said, such as a script by itself
			stopped, err = r.report(ctx, trigger.Report{})
		}
		r.sending.Unlock()
		switch {
		case stopped:
			stop(ErrStopped)
			return
		case err == nil:
			heard = time.Now()
		case time.Since(heard) > r.silent:
			stop(fmt.Errorf("%w for %.0f min, so the run was ended: %w", ErrUnreachable, r.silent.Minutes(), err))
			return
		}
		if err == nil && time.Since(outputSent) >= wait {
			outputSent = time.Now()
			_ = r.sendOutput(ctx) // the next beat retries
		}
		if !sleep(ctx, min(max(newsEvery, retryAfter(err)), wait)) { // not more often, however much a bot says
			return
		}
	}
}

// sleep waits, and returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool { return retry.Sleep(ctx, d) == nil }

func safely(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			debug.PrintStack()
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return f()
}
