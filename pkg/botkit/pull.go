package botkit

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Puller fetches launches of a bot of the kind pull. It needs no address that triggerd can reach.
type Puller struct {
	// Server is triggerd's URL, and Token a token of the bot's or an editor's. Beyond this machine the
	// URL has to be https: others on the way could read the token.
	Server, Token string
	Tenant, Bot   string
	// Instance is the name of this process, for operators.
	Instance string
	// For, if set, names the people whose launches this instance takes, as a trigger's on.actors does. It
	// also takes those of the cards that it keeps. This is routing, not access control.
	For []string
	// Parallel is how many launches it works on at the same time; 1 if 0.
	Parallel int
	// ParallelWaiting is how many runs that wait for a person don't count towards Parallel. Set it only if
	// runs don't share files: one that gets its answer continues at once, beside those that started meanwhile.
	ParallelWaiting int
	// Succeeded, if set, is called when Work has returned nil, and triggerd has received that.
	Succeeded func(run *Run)
	// Asked, if set, is called when triggerd shows a new question of a run, whichever process has asked it.
	Asked func(run *Run, question string)
	// Failed, if set, is called with the errors of runs (run is set) and of fetches. A failed
	// fetch is retried, so without Failed a wrong Server goes unnoticed. The error of a deferred run
	// wraps a *DeferredError whose Until is set, unless it has a RedBase.
	Failed func(run *Run, err error)
	// Outage, if set, is called with the error when a run's reports stop reaching triggerd, and with
	// nil when they reach it again. The run continues meanwhile.
	Outage func(run *Run, err error)
	// Beat is how often runs report although there is no news; BeatDefault if 0.
	Beat time.Duration
	// Keeps, if set, returns the ids of the cards whose launches no other instance shall get, for
	// example because their files are here. Only the first 100 count.
	Keeps func() []string
	// Finished, if set, is called every few seconds for each kept card that is in a terminal column or
	// was deleted. Calls are not concurrent, but the card may still have a run.
	Finished func(ctx context.Context, cardID string)
	// Repositories, if set, limits this instance to the cards of these repositories, each as OWNER/NAME.
	Repositories []string
	// Stranded, if set, returns the finished cards whose work exists only here. They need attention.
	Stranded func() []trigger.Stranded
	// CheckServer, if set, is called before each fetch. After an error the fetch fails, and Token is not sent.
	CheckServer func() error
	// Unattended is for long work that no person watches. A shutdown and ErrBroken defer a run instead of failing
	// it, Unheard also returns edits of the card, and reports have trigger.Report.Unattended. Keep Beat below 10 seconds.
	Unattended bool
	// StateDir, if set, is a local directory in which the processes of this Instance register. After a crash or a
	// power cut, the next one then ends the runs that were left behind.
	StateDir string
	// Resume, if set, returns the waits for a red base that should end, because that base has changed. It is called
	// before each fetch, and only the first 100 count.
	Resume func() []trigger.BaseWait
	// OwnPullsOnly declines each launch that is trigger.LaunchBody.AboutOtherPull. It ends without a run.
	OwnPullsOnly bool
}

const (
	// fetchWait is how long a fetch waits for a launch.
	fetchWait = 30 * time.Second
	// keepWait takes its place while Finished has cards to wait for, and while all slots are busy.
	keepWait = 5 * time.Second
	// keepsMax is how many cards an instance can keep.
	keepsMax = 100
	// fetchPause is the pause after a fetch that failed, which doubles up to fetchPauseMax.
	fetchPause    = time.Second
	fetchPauseMax = 30 * time.Second
	// beginWithin is how long a launch may take from its fetch to its first report.
	beginWithin = 90 * time.Second
	// handBackFor is how long a launch is deferred that arrives during a pause.
	handBackFor = 2 * time.Second
	// brokenPause is the pause after ErrBroken. It doubles brokenDoublings times.
	brokenPause     = 30 * time.Second
	brokenDoublings = 6
)

// awaitSlot waits for a free slot and the end of a pause, and returns false if ctx ends first. Meanwhile it
// renews what the instance has registered, such as its kept cards, which would otherwise be released.
func (p *Puller) awaitSlot(ctx context.Context, api *client.Client, self *process, slots *slots) bool {
	registers := p.Keeps != nil || len(p.For) > 0 || len(p.Repositories) > 0 || p.Stranded != nil
	for ctx.Err() == nil {
		_, left := slots.paused()
		if left <= 0 && slots.free() {
			return true
		}
		wait := keepWait
		if left > 0 {
			wait = min(left, keepWait)
		}
		select {
		case <-slots.changed:
		case <-ctx.Done():
		case <-time.After(wait):
			if registers && left <= 0 || left > keepWait {
				got, _ := p.fetch(ctx, api, self, self.newFetchID(), true) // the runs report an outage
				p.finished(ctx, got.Finished)
			}
		}
	}
	return false
}

func (p *Puller) finished(ctx context.Context, cardIDs []string) {
	for _, id := range cardIDs {
		p.Finished(ctx, id)
	}
}

// Run fetches launches and works on them until ctx ends. Then it waits for the runs that go on,
// whose contexts have ended, too. It returns an error if the server refuses the first fetch.
func (p *Puller) Run(ctx context.Context, work Work) error {
	api, err := client.New(client.Params{URL: p.Server, Token: p.Token, UserAgent: "triggerd-botkit"})
	if err != nil {
		return fmt.Errorf("server: %w", err)
	}
	defer api.Close()
	self := register(ctx, p.StateDir)
	defer self.close()
	var runs sync.WaitGroup
	defer runs.Wait()
	var broken atomic.Int64 // runs in a row that ended with ErrBroken
	slots := newSlots(p)
	id, pause, reached := self.newFetchID(), fetchPause, false
	for p.awaitSlot(ctx, api, self, slots) {
		got, err := p.fetch(ctx, api, self, id, false)
		if err != nil {
			if refused := (*client.Error)(nil); ctx.Err() != nil {
				return nil
			} else if errors.As(err, &refused) && refused.Status/100 == 4 && refused.Status != http.StatusTooManyRequests && !reached {
				return fmt.Errorf("fetch launches of the pull bot %q in the tenant %q: %w", p.Bot, p.Tenant, err)
			}
			p.failed(nil, err)
			api.Close() // its connections may be broken
			// Then the same fetch again: it gets what the lost answer had.
			if !sleep(ctx, max(pause, retryAfter(err))) {
				return nil
			}
			pause = min(2*pause, fetchPauseMax)
			continue
		}
		id, pause, reached = self.newFetchID(), fetchPause, true
		for _, l := range got.Launches { // one, since Max is not given
			run, err := newRun(l.Key, l.Body, time.Duration(got.SilentAfter)*time.Second, p.Beat, p.Token)
			if err != nil {
				p.failed(nil, err)
				continue
			}
			release := slots.take(run)
			runs.Go(func() {
				defer release()
				err := p.execute(ctx, run, slots, work)
				if err != nil {
					p.failed(run, err)
				}
				if errors.Is(err, ErrBroken) { // keep the place, so that no launch is fetched for it
					sleep(ctx, brokenPause<<min(broken.Add(1)-1, brokenDoublings))
				} else {
					broken.Store(0)
				}
			})
		}
		p.finished(ctx, got.Finished)
	}
	return nil
}

// execute works on a launch. During a pause it hands the launch back instead, because a fetch may have been
// in flight when the pause began.
func (p *Puller) execute(ctx context.Context, run *Run, slots *slots, work Work) error {
	run.ReportURL = p.reportURL(run.ReportURL)
	run.outage = p.Outage
	run.succeeded = p.Succeeded
	run.questionChanged = func(question string) {
		slots.signal()
		if question != "" && p.Asked != nil {
			p.Asked(run, question)
		}
	}
	run.deferred = slots.extend
	if p.Unattended {
		run.makeUnattended(ctx.Done())
	}
	if p.OwnPullsOnly && run.AboutOtherPull() {
		return run.declineOtherPull(ctx)
	}
	if why, left := slots.paused(); left > 0 {
		err := retrySend(ctx, beginWithin, func(ctx context.Context) error {
			_, err := run.report(ctx, trigger.Report{State: trigger.RunDeferred, Until: time.Now().Add(handBackFor), Text: why})
			return err
		})
		if !errors.Is(err, errRefused) { // an older server can't take it back
			return err
		}
	}
	return run.begin(ctx, func(ctx context.Context, run *Run) error {
		err := work(ctx, run)
		if p.Unattended {
			return run.unattendedEnd(ctx, slots, err)
		}
		return slots.record(err)
	})
}

func (p *Puller) failed(run *Run, err error) {
	if p.Failed != nil {
		p.Failed(run, err)
	}
}

// reportURL returns the URL of the run at the server from which it was fetched. The public one may not
// lead there from here.
func (p *Puller) reportURL(public string) string {
	u, err := url.Parse(public)
	if err != nil {
		return public
	}
	_, run, found := strings.Cut(u.RequestURI(), trigger.ReportPath)
	if !found {
		return public
	}
	return strings.TrimRight(p.Server, "/") + trigger.ReportPath + run
}

// declineOtherPull ends a launch before it begins.
func (r *Run) declineOtherPull(ctx context.Context) error {
	return retrySend(ctx, beginWithin, func(ctx context.Context) error {
		_, err := r.report(ctx, trigger.Report{State: trigger.RunStopped, OtherPull: true, Text: trigger.OtherPullText})
		return err
	})
}

// begin works on the launch once triggerd has accepted its first report. Otherwise somebody else
// has it.
func (r *Run) begin(ctx context.Context, work Work) error {
	if r.ReportURL == "" {
		return errors.New("the launch has no report_url: the server needs a seal key")
	}
	var stop bool
	err := retrySend(ctx, beginWithin, func(ctx context.Context) (err error) {
		stop, err = r.report(ctx, trigger.Report{State: trigger.RunGoing})
		return err
	})
	if err != nil && r.shutsDown(0) { // triggerd may have accepted the report
		return r.do(ctx, func(context.Context, *Run) error { return shutDownError() })
	}
	if err != nil || stop {
		return err
	}
	return r.do(ctx, work)
}
