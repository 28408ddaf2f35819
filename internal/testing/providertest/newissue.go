package providertest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// OpensIssuesOnce checks create.issue: with a lost response, a late request, a restore, and an attempt that dies
// at each step, there is one issue, and one card that fires each trigger once. Run includes it.
func OpensIssuesOnce(t *testing.T, s Subject) {
	t.Helper()
	if s.Token == "" {
		return
	}
	o := &openings{world: newWorld(t, s, false), want: make(map[string]int), rows: make(map[string]*trigger.Effect)}
	o.replica.Stop()
	o.faults = &openingFaults{Store: o.Mem, next: o.api.Next}
	o.store = o.faults
	o.api = &Gate{Next: o.faults}
	o.subscribe("created", trigger.SubscriptionSpec{
		BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}},
		When: `"agent" in card.labels && actor.kind == "system" && actor.id == "weekly"`,
	})
	o.subscribe("weekly", trigger.SubscriptionSpec{Disabled: true})
	o.start(time.Hour)

	o.open("no fault", "ready", &fault{})
	column := "ready"
	if s.Spec.Project != "" {
		column = "" // each move on a project waits for GitHub's workflow
	}
	require.True(t, o.open("lost response", column, &fault{loses: true}))
	require.True(t, o.open("lost response, webhooks first", column, &fault{loses: true, resume: make(chan struct{})}))
	require.True(t, o.open("late request", column, &fault{delays: true}))
	step := int32(1)
	for o.open(fmt.Sprint("death at step ", step), column, &fault{diesAt: step}) {
		step++
	}
	require.Greater(t, step, int32(8))
	o.restore("no fault")
	require.False(t, o.open("not opened before the restore", column, &fault{}))
	o.send(o.Webhooks()...)
	o.poll(o.want)
}

// restore makes the row that has opened an issue run again without its record of that, as after a restore.
func (o *openings) restore(title string) {
	t, ctx := o.t, o.t.Context()
	o.faults.current.Store(&fault{})
	row := o.rows[title]
	require.NoError(t, restored.Record(ctx, anHourLater{o.Mem}, tenantID, row.CreatedAt))
	now := o.Mem.Now()
	forget := trigger.Step{From: []trigger.State{row.State}, Set: map[string]any{"state": trigger.StatePending, "not_before": now, "posted": trigger.Posted{}}}
	changed, err := o.Mem.EffectUpdateMany(ctx, []trigger.Effect{*row}, forget)
	require.NoError(t, errors.Join(err, o.Mem.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: tenantID, Lane: row.Lane, Due: now}})))
	require.Equal(t, 1, changed)
	again := o.finish(row.ID)
	require.Equal(t, trigger.OutcomeApplied, again.Outcome, "%+v", again.Errors)
	require.Equal(t, row.Posted.Issue.CardID, again.Posted.Issue.CardID)
}

// anHourLater dates a restore after the events of the whole test.
type anHourLater struct{ trigger.Store }

func (s anHourLater) Now() time.Time { return s.Store.Now().Add(time.Hour) }

// openings is a world in which the trigger weekly opens issues.
type openings struct {
	*world
	faults *openingFaults
	opened int64
	want   map[string]int
	// rows has the finished row of each title.
	rows map[string]*trigger.Effect
}

// open runs the trigger with a fault, checks its issue's card, and reports whether the fault has happened.
func (o *openings) open(title, column string, f *fault) bool {
	t, ctx := o.t, o.t.Context()
	assignee := cmp.Or(o.Person, "alice")
	weekly, err := o.Mem.Subscriptions().Get(ctx, tenantID, "weekly")
	require.NoError(t, err)
	weekly.On.Schedule = "0 9 * * mon"
	weekly.Do = &trigger.CardAction{Create: &trigger.NewCard{
		BoardID: boardID, Issue: true, Title: title, Body: "Agenda", Column: column, Labels: []string{"agent", "weekly"}, Assignees: []string{assignee},
	}}
	weekly.Edited(o.Mem.Now())
	require.NoError(t, o.Mem.Subscriptions().Save(ctx, weekly))
	o.faults.current.Store(f)
	board := engine.New(engine.Params{Store: o.Mem, Logger: zerolog.Nop(), Name: "operator"}).Board
	id, err := ops.NewDeadLetters(o.Mem, board, zerolog.Nop()).SubscriptionRun(ctx, ops.RunParams{
		TenantID: tenantID, SubscriptionID: "weekly", ID: title, Asked: o.Mem.Now(), Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "operator"},
	})
	require.NoError(t, err)
	if f.resume != nil {
		o.await(func() bool {
			o.send(o.Webhooks()...)
			return slices.ContainsFunc(o.Events(t), func(e trigger.Event) bool { return e.After != nil && e.After.Title == title })
		})
		close(f.resume)
	}
	row := o.finish(id)
	o.rows[title] = row
	require.Equal(t, trigger.OutcomeApplied, row.Outcome, "%s: %+v", title, row.Errors)
	o.send(o.Webhooks()...)

	card, err := tracker.CardGet(ctx, o.Mem, tenantID, row.Posted.Issue.CardID)
	require.NoError(t, err)
	o.opened++
	require.Equal(t, o.opened, card.External.Number, "%s: the tracker has no other issue", title)
	require.Equal(t, title, card.Title)
	require.Contains(t, card.Body, "Agenda")
	require.Equal(t, cmp.Or(column, "backlog"), card.ColumnID, title)
	require.ElementsMatch(t, []string{"agent", "weekly"}, card.Labels)
	require.Equal(t, []string{assignee}, card.Assignees)
	o.want[row.Title()+": weekly"]++
	o.want[title+": created"]++
	o.want[title+": labeled"]++
	if column != "" {
		o.want[title+": moved"]++
	}
	return f.happened.Load()
}

// finish waits for the end of a row. It skips the row's wait for a missing issue.
func (o *openings) finish(id string) (row *trigger.Effect) {
	ctx := o.t.Context()
	o.await(func() bool {
		var err error
		if row, err = o.Mem.EffectGet(ctx, tenantID, id); err != nil {
			return false
		}
		now := o.Mem.Now()
		if draft := row.Posted.Issue; row.State == trigger.StatePending && draft != nil && row.NotBefore.Sub(now) > 10*time.Second {
			posted := trigger.Posted{Issue: new(*draft)}
			posted.Issue.MissedAt = now.Add(-time.Minute)
			step := trigger.DueStep(now)
			step.Set["posted"] = posted
			_, err = o.Mem.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
			require.NoError(o.t, errors.Join(err, o.Mem.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: tenantID, Lane: row.Lane, Due: now}})))
		}
		return !row.State.Live()
	})
	return row
}

// fault is what happens to one opening.
type fault struct {
	// loses drops the response to the first write. delays also holds its request back until the issue was looked for.
	loses, delays bool
	// diesAt is the step at which the attempt ends without a further write. There is one before and after each
	// write of the row, and those surround the requests and the writes of the card.
	diesAt int32
	// resume, if set, holds the row after the fault until it is closed.
	resume chan struct{}

	steps    atomic.Int32
	happened atomic.Bool
	late     atomic.Pointer[func()]
}

func (f *fault) step() {
	if f.steps.Add(1) == f.diesAt {
		f.happened.Store(true)
		panic("the attempt dies") // the worker recovers, and stores only that the row is to be retried
	}
}

func (f *fault) arrive() {
	if send := f.late.Load(); send != nil {
		(*send)()
	}
}

// openingFaults is a replica's store and its transport to the tracker.
type openingFaults struct {
	*boardmem.Store
	next    http.RoundTripper
	current atomic.Pointer[fault]
}

// isOpening reports whether the caller works for a row with create.issue, and not for a look-up or a write-back.
func isOpening() bool { return bytes.Contains(debug.Stack(), []byte(").openIssue(")) }

func (s *openingFaults) EffectUpdate(ctx context.Context, fence trigger.Fence, step trigger.Step) error {
	lane, _ := step.Set["lane"].(string)
	if entersLane := strings.HasPrefix(lane, bulkwork.IssuesLane("")); !entersLane && !isOpening() {
		return s.Store.EffectUpdate(ctx, fence, step)
	}
	f := s.current.Load()
	if f.resume != nil && f.happened.Load() {
		select {
		case <-f.resume:
		default:
			return errors.New("the replica is down")
		}
	}
	f.arrive() // the first write after a fault follows the search
	f.step()
	defer f.step()
	return s.Store.EffectUpdate(ctx, fence, step)
}

func (s *openingFaults) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet || !isOpening() {
		return s.next.RoundTrip(r)
	}
	body, _ := io.ReadAll(r.Body) // it is in memory
	r = r.Clone(context.WithoutCancel(r.Context()))
	r.Body = io.NopCloser(bytes.NewReader(body))
	if !bytes.Contains(body, []byte("Agenda")) {
		return s.next.RoundTrip(r)
	}
	send := sync.OnceFunc(func() {
		if response, err := s.next.RoundTrip(r); err == nil {
			_ = response.Body.Close()
		}
	})
	f := s.current.Load()
	if (f.loses || f.delays) && !f.happened.Swap(true) {
		if f.late.Store(&send); f.loses {
			send()
		}
		return nil, &trigger.LaunchError{Message: "the connection was lost"}
	}
	return s.next.RoundTrip(r)
}
