package ops

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// StuckAfterDefault is longer than what triggerd solves by itself: a poison event
	// takes 10 minutes.
	StuckAfterDefault = 15 * time.Minute
	// lookAgainDefault is enough for the lane sweep to repair the lanes.
	lookAgainDefault = 10 * time.Second

	fsckPage    = 200
	fsckTenants = 1000
	fsckCards   = 1000
	// fsckCardPage is how many cards are read together: each may have a body of 256 KiB.
	fsckCardPage = 50
	fsckLanes    = 100_000
	// FindingsMax is the most findings that Fsck reports.
	FindingsMax = 1000
)

// Problem is what kind of thing is wrong.
type Problem string

// The problems that Fsck finds.
const (
	ProblemEventMissing  Problem = "event_missing"
	ProblemEventDamaged  Problem = "event_damaged"
	ProblemNoEffect      Problem = "no_effect"
	ProblemNotLogged     Problem = "not_in_log"
	ProblemLogNotRead    Problem = "log_not_read"
	ProblemLogHidden     Problem = "log_not_found"
	ProblemLease         Problem = "lease_over"
	ProblemClaim         Problem = "claim_damaged"
	ProblemLaneNotMarked Problem = "bot_not_found"
	ProblemLaneNotServed Problem = "bot_not_served"
	ProblemHeld          Problem = "held_without_pause"
	ProblemSpent         Problem = "spent_without_launch"
	ProblemSpentLost     Problem = "spent_without_effect"
	ProblemRun           Problem = "run_not_ended"
	ProblemNotTold       Problem = "not_announced"
	ProblemSchedule      Problem = "schedule_overdue"
	ProblemCardChange    Problem = "card_change_stuck"
	ProblemBoardChange   Problem = "board_change_stuck"
	ProblemBoardList     Problem = "board_list_missing"
	ProblemBoardTimers   Problem = "board_timers_pending"
	ProblemSecret        Problem = "secret_in_clear"
	ProblemSealKey       Problem = "secret_not_opened"
)

// whatToDo says what an operator does about each problem.
var whatToDo = map[Problem]string{
	ProblemEventMissing:  "Events may be lost. After a restore from a backup this can happen; otherwise please report it.",
	ProblemEventDamaged:  "Its launches can't be checked. Check whether the disk is damaged or the document was edited.",
	ProblemNoEffect:      "Repeat the change to launch it. After a restore from a backup this can happen; otherwise please report it.",
	ProblemNotLogged:     "Look for warnings of the relay and the sweeper in the logs of the replicas.",
	ProblemLogNotRead:    `Look for "batch aborted" in the logs of the replicas for the cause.`,
	ProblemLogHidden:     "Change any card of the tenant: the log is then read again. Please report it.",
	ProblemLease:         "Look for warnings of the worker in the logs of the replicas. If there are none, restart them.",
	ProblemClaim:         "Check whether its bot was launched. Please report it.",
	ProblemLaneNotServed: "Look for warnings of the worker in the logs of the replicas. If there are none, restart them.",
	ProblemHeld:          "Look for warnings of the lane sweeper in the logs of the replicas. If there are none, pause and resume the trigger.",
	ProblemNotTold:       "Look for warnings of the announcer in the logs of the replicas. If there are none, restart them.",
	ProblemCardChange:    stuckChangeAdvice,
	ProblemBoardChange:   "For a rejected change: " + rejectedBoardAdvice + " For a failing one: " + failingBoardAdvice,
	ProblemBoardList:     "Send the board again, with a higher version. After a restore from a backup this can happen; otherwise please report it.",
	ProblemBoardTimers:   "A board change was interrupted, and its sender has not repeated it. Send that change again, or a newer one.",
	ProblemSecret:        "Replace the secret: anyone who can read the database or a backup may know it.",
	ProblemSpentLost:     "Add the label again. After a restore from a backup this can happen; otherwise please report it.",
	ProblemLaneNotMarked: "Look for warnings of the lane sweeper in the logs of the replicas. If there are none, restart them.",
	ProblemRun:           "Look for warnings of the announcer in the logs of the replicas. If there are none, restart them.",
	ProblemSchedule:      "Look for warnings of the scheduler in the logs of the replicas for the cause.",
	ProblemSpent:         "Add the label again, or launch it with `triggerd launches rerun`. Please report it.",
}

// Finding is one thing that is wrong.
type Finding struct {
	TenantID string  `json:"tenant_id"`
	Problem  Problem `json:"problem"`
	// ID is that of what is wrong: an effect, a card, a board, a lane, a subscription, a bot, a hook, a token, or
	// the first event that waits or is missing.
	ID    string    `json:"id"`
	Since time.Time `json:"since"`
	// What says what is wrong, Do what to do about it.
	What string `json:"what"`
	Do   string `json:"do"`
}

// FsckReport is what Fsck has found.
type FsckReport struct {
	Findings []Finding `json:"findings"`
	// Running reports whether a replica runs. If none does, all work waits for one, and
	// Fsck does not look for what is stuck.
	Running bool `json:"running"`
}

// Fsck checks a whole store: what is missing, stuck, or spent without a launch. It only
// reads, and reads pages, so that a large store needs little memory.
type Fsck struct {
	Store trigger.Store
	// IsSealed reports whether a secret is encrypted. If nil, secrets are not checked.
	IsSealed func(trigger.Sealed) bool
	// StuckAfter is how long work may stand still, StuckAfterDefault if 0.
	StuckAfter time.Duration
	// LookAgain is how long to wait before the second look, 10 seconds if 0.
	LookAgain time.Duration
}

// Check looks twice if a replica runs, and reports what it has found both times. The rest
// was in progress.
func (f *Fsck) Check(ctx context.Context) (*FsckReport, error) {
	first, err := f.look(ctx, nil)
	if err != nil || len(first.Findings) == 0 || !first.Running {
		return first, err
	}
	if err := retry.Sleep(ctx, cmp.Or(f.LookAgain, lookAgainDefault)); err != nil {
		return nil, err
	}
	second, err := f.look(ctx, first.Findings)
	if err != nil {
		return nil, err
	}
	second.Findings = slices.DeleteFunc(second.Findings, func(x Finding) bool {
		return !slices.ContainsFunc(first.Findings, func(f Finding) bool {
			return f.TenantID == x.TenantID && f.Problem == x.Problem && f.ID == x.ID // its words may have changed
		})
	})
	return second, nil
}

// look reads the store once; only the tenants of the earlier findings, if there are any.
func (f *Fsck) look(ctx context.Context, earlier []Finding) (*FsckReport, error) {
	l := &fsckLook{Store: f.Store, isSealed: f.IsSealed, now: f.Store.Now(), patience: cmp.Or(f.StuckAfter, StuckAfterDefault), out: &FsckReport{Findings: []Finding{}}}
	if err := l.prepare(ctx); err != nil {
		return nil, fmt.Errorf("check the store: %w", err)
	}
	wanted := func(tenantID string) bool {
		hadFinding := slices.ContainsFunc(earlier, func(x Finding) bool { return x.TenantID == tenantID })
		return !l.deleting[tenantID] && (earlier == nil || hadFinding)
	}
	for after := ""; ; {
		heads, err := l.HeadList(ctx, after, fsckTenants)
		if err != nil {
			return nil, fmt.Errorf("check the store: %w", err)
		}
		for i := range heads {
			after = heads[i].TenantID
			if !wanted(after) {
				continue
			}
			if err := l.tenant(ctx, &heads[i]); err != nil {
				return nil, fmt.Errorf("check tenant %s: %w", after, err)
			}
		}
		if len(heads) < fsckTenants {
			break
		}
	}
	if err := l.cards(ctx); err != nil {
		return nil, fmt.Errorf("check the cards: %w", err)
	}
	if err := l.cardChanges(ctx); err != nil {
		return nil, fmt.Errorf("check card_outbox: %w", err)
	}
	if err := l.boardChanges(ctx); err != nil {
		return nil, fmt.Errorf("check board_outbox: %w", err)
	}
	if err := l.declaredBoards(ctx, wanted); err != nil {
		return nil, fmt.Errorf("check the declared boards: %w", err)
	}
	if err := l.tokens(ctx); err != nil {
		return nil, fmt.Errorf("check the tokens: %w", err)
	}
	return l.out, nil
}

// fsckLook is one look at a store.
type fsckLook struct {
	trigger.Store
	isSealed func(trigger.Sealed) bool
	now      time.Time
	patience time.Duration
	// runs is since when replicas have run; zero if none does.
	runs     time.Time
	deleting map[string]bool
	pauses   []trigger.Pause
	// lanes says since when the marked lanes are due, by tenant and lane; nil if there are too many.
	lanes map[[2]string]time.Time
	out   *FsckReport
}

func (l *fsckLook) prepare(ctx context.Context) error {
	replicas, err := replicasRunning(ctx, l)
	if err != nil {
		return err
	}
	for _, r := range replicas {
		// The revision counts the heartbeats.
		since := r.At.Add(-time.Duration(r.Revision) * maintenance.BeatEveryDefault)
		if l.runs.IsZero() || since.Before(l.runs) {
			l.runs, l.out.Running = since, true
		}
	}
	deleting, err := l.TenantsDeleting(ctx)
	if err != nil {
		return err
	}
	l.deleting = make(map[string]bool)
	for _, t := range deleting {
		l.deleting[t.ID] = true
	}
	if l.pauses, err = trigger.ReadPauses(ctx, l.Pauses(), l.now); err != nil {
		return err
	}
	lanes, err := l.LanesDue(ctx, l.now.AddDate(100, 0, 0), fsckLanes)
	if err != nil || len(lanes) == fsckLanes {
		return err
	}
	l.lanes = make(map[[2]string]time.Time)
	for _, lane := range lanes {
		l.lanes[[2]string{lane.TenantID, lane.Lane}] = lane.DueAt
	}
	return nil
}

// stuck reports whether replicas have had enough time for what was due at a time.
func (l *fsckLook) stuck(due time.Time) bool {
	return l.out.Running && l.now.Sub(due) > l.patience && l.now.Sub(l.runs) > l.patience
}

// add adds a finding, unless it is there already.
func (l *fsckLook) add(p Problem, tenantID, id string, since time.Time, what string, args ...any) {
	if len(l.out.Findings) < FindingsMax && !l.has(p, tenantID, id) {
		l.out.Findings = append(l.out.Findings, Finding{tenantID, p, id, since.UTC(), fmt.Sprintf(what, args...), whatToDo[p]})
	}
}

func (l *fsckLook) has(p Problem, tenantID, id string) bool {
	return slices.ContainsFunc(l.out.Findings, func(f Finding) bool { return f.Problem == p && f.TenantID == tenantID && f.ID == id })
}

func (l *fsckLook) tenant(ctx context.Context, head *trigger.Head) error {
	subs, err := l.Subscriptions().List(ctx, head.TenantID)
	if err != nil {
		return err
	}
	l.schedules(head.TenantID, subs)
	for _, check := range []func(context.Context, *trigger.Head, []trigger.Subscription) error{l.log, l.events, l.rows, l.secrets} {
		if err := check(ctx, head, subs); err != nil {
			return err
		}
	}
	return nil
}

// cards checks that the events of cards get into the log.
func (l *fsckLook) cards(ctx context.Context) error {
	if !l.out.Running {
		return nil
	}
	pending, err := l.CardsPending(ctx, l.now, fsckCards)
	if err != nil {
		return err
	}
	ids := make(map[string][]string)
	for _, p := range pending {
		ids[p.TenantID] = append(ids[p.TenantID], p.CardID)
	}
	for _, tenantID := range slices.Sorted(maps.Keys(ids)) {
		if l.deleting[tenantID] {
			continue
		}
		for page := range slices.Chunk(ids[tenantID], fsckCardPage) {
			cards, err := l.CardsGet(ctx, tenantID, page)
			if err != nil {
				return err
			}
			for _, card := range cards {
				if len(card.Pending) > 0 && l.stuck(card.Pending[0].At) {
					l.add(ProblemNotLogged, tenantID, card.ID, card.Pending[0].At, "changes of card %s, from %s on, are not reaching the log", card.ID, card.Pending[0].Kind)
				}
			}
		}
	}
	return nil
}
