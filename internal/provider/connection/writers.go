package connection

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/rule/reposcope"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// writer is an enabled trigger that would write through a hook.
type writer struct {
	name  string
	scope reposcope.Scope
	// These say what it changes.
	issues, pulls, locks bool
}

// failsWith reports whether the trigger needs something that is denied.
func (w writer) failsWith(d trigger.HookDenial) bool {
	denied := (d.Issues && w.issues) || (d.Pulls && w.pulls) || (d.Locks && w.locks)
	return denied && w.scope.Includes(d.Repository)
}

// writersOf returns the writers of a hook.
func writersOf(ctx context.Context, store trigger.Tables, hook *trigger.Hook) (writers []writer, _ error) {
	subs, err := store.Subscriptions().List(ctx, hook.TenantID)
	if err != nil {
		return nil, err
	}
	bots, err := store.Bots().List(ctx, hook.TenantID)
	if err != nil {
		return nil, err
	}
	for i := range subs {
		s := &subs[i]
		if w := newWriter(hook, s, bots); !s.Disabled && (w.issues || w.pulls) {
			w.scope = reposcope.Of(s.When)
			writers = append(writers, w)
		}
	}
	return writers, nil
}

func newWriter(hook *trigger.Hook, s *trigger.Subscription, bots []trigger.Bot) writer {
	w := writer{name: s.Name()}
	onBoard := func(id string) bool { return id == "" || id == hook.BoardID }
	hasRuns := slices.ContainsFunc(bots, func(b trigger.Bot) bool { return b.ID == s.BotID && b.KnowsRuns() })
	postsProgress := s.Launches() && hasRuns && hook.Writes.Comments != trigger.Off
	edits := postsProgress || editsIssue(hook, &trigger.CardAction{RemoveLabels: s.Consume})
	moves := writesMove(hook, s.ToColumn)
	for _, a := range s.Actions() {
		edits = edits || editsIssue(hook, a)
		moves = moves || writesMove(hook, a.Move)
		w.locks = w.locks || a.Lock != nil
		if a.Create != nil && a.Create.Issue && onBoard(cmp.Or(a.Create.BoardID, s.On.BoardID)) {
			w.issues = true
		}
	}
	if !onBoard(s.On.BoardID) || !s.Type().HasCard() {
		return writer{name: w.name, issues: w.issues}
	}
	if s.On.Cards != trigger.CardsPullRequests {
		w.issues = w.issues || edits || moves
	}
	if hook.PullRequests && s.CardsSeen() != trigger.CardsIssues {
		closesPulls := hook.Writes.ClosePullRequests == trigger.On && s.On.Cards.NamesPulls()
		w.pulls = edits || (moves && (closesPulls || hook.StatusLabels != ""))
	}
	return w
}

// editsIssue reports whether the hook writes a part of the action other than its move.
func editsIssue(hook *trigger.Hook, a *trigger.CardAction) bool {
	return slices.ContainsFunc(actionfield.Of(a), func(f actionfield.Field) bool {
		part := editplan.PartOf(f)
		if part == editplan.Move || part == editplan.Due {
			return false
		}
		return len(f.Values()) > 0 && !actionfield.IsOff(hook.Writes, f.Writes)
	})
}

// writesMove reports whether a move to a column can close or reopen an issue, or change its status label.
func writesMove(hook *trigger.Hook, columnID string) bool {
	if columnID == "" || hook.Writes.Moves == trigger.Off {
		return false
	}
	return hook.StatusLabels != "" || columnID == hook.Columns.Open || editplan.IsClosingColumn(hook, columnID)
}
