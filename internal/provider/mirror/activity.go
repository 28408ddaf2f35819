package mirror

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Each entry of a history is activity, unless this file or the tracker's translator excepts it. An entry for which the
// card gets no other event is minor activity (W17, waits).

// MinorEntries returns those entries of a report since a time that may have no event. It returns only the latest of
// each account. card is as it was before the report, and may be nil.
func MinorEntries(m Mapping, card *tracker.Card, r *provider.Report, since time.Time) []provider.Action {
	card = cmp.Or(card, &tracker.Card{})
	form := opening{author: r.Issue.Author.Login, at: r.Issue.CreatedAt}
	var news []provider.Action
	changes := make(map[string]int)
	for _, a := range slices.Concat(r.Actions, r.Others, botAuthorsComments(r)) {
		a.At = cmp.Or(a.At, r.Issue.UpdatedAt)
		if !a.At.Before(since) && !followsSnapshot(&a, &r.Issue) {
			news = append(news, a)
			changes[subjectOf(&a)]++
		}
	}
	counts := func(a *provider.Action) bool {
		if a.By.Bot && !IsBotAuthor(&r.Issue, a.By) {
			return m.isReopening(card, r, a) && !mayBeOwn(card, a)
		}
		switch a.Kind {
		case provider.Touched, provider.Retargeted, provider.Drafted:
			return true
		case provider.Unnamed:
			return !mayBeOwn(card, a)
		case provider.Edited:
			return a.By.Bot
		default: // a poll has an event only for the last change of a value, and none if that restores the value
			subject := subjectOf(a)
			lacksActivity := changes[subject] > 1 || a.By.Bot
			return subject != "" && lacksActivity && !mayBeOwn(card, a)
		}
	}
	slices.SortStableFunc(news, func(a, b provider.Action) int { return CompareEntries(placeOf(a), placeOf(b)) })
	var latest []provider.Action
	for _, a := range news {
		if a.By.Login != "" && !form.includes(a.By, a.At) && counts(&a) {
			latest = slices.DeleteFunc(latest, func(earlier provider.Action) bool { return earlier.By.Login == a.By.Login })
			latest = append(latest, a)
		}
	}
	return latest
}

// IsBotAuthor reports whether an account is the bot that has opened an issue.
func IsBotAuthor(i *provider.Issue, by provider.Person) bool {
	return i.Author.Bot && by.Login == i.Author.Login
}

// botAuthorsComments returns the comments of such a bot as entries, because their own events are no activity.
func botAuthorsComments(r *provider.Report) (entries []provider.Action) {
	for i := range r.Comments {
		if c := &r.Comments[i]; IsBotAuthor(&r.Issue, c.By) && !isOwnComment(c) {
			entries = append(entries, provider.Action{Kind: provider.Touched, Value: provider.Named{Name: "comment"}, By: c.By, At: c.At, Seq: c.Seq})
		}
	}
	return entries
}

// OtherRemarks returns, as entries, the reviews and inline comments for which the change has no event. all are anybody's reviews.
func (p *PullChange) OtherRemarks(hook *trigger.Hook, all []tracker.Review) (entries []provider.Action) {
	hasEvents := map[string]bool{p.Author.ID: p.Author.Kind == tracker.ActorHuman}
	for i := range p.Feedback.Reviews {
		for _, remark := range remarksOf(&p.Feedback.Reviews[i]) {
			hasEvents[remark.Actor.ID] = true
		}
	}
	for i := range all {
		for _, remark := range remarksOf(&all[i]) {
			isNews := !remark.At.Before(p.Since.Truncate(time.Second))
			if isNews && !hasEvents[remark.Actor.ID] && !provider.IsOwnComment(remark.Text) {
				entries = append(entries, provider.Action{Kind: provider.Touched, Value: provider.Named{Name: "review"}, By: writerOf(hook, &remark), At: remark.At})
			}
		}
	}
	return entries
}

// followsSnapshot reports whether an entry changed a value after the issue was read. A later report has that change.
func followsSnapshot(a *provider.Action, i *provider.Issue) bool {
	updatesIssue := subjectOf(a) != "" && a.Kind != provider.Moved // a move on a project does not
	return updatesIssue && a.At.After(i.UpdatedAt.Add(window.Skew))
}

// subjectOf names the value of a card that an entry changes; "" if it changes none.
func subjectOf(a *provider.Action) string {
	switch a.Kind {
	case provider.Labeled, provider.Unlabeled:
		return fieldLabel + cmp.Or(a.Value.ID, a.Value.Name)
	case provider.Assigned, provider.Unassigned:
		return fieldAssignee + a.Value.ID
	case provider.Closed, provider.Reopened:
		return fieldState
	case provider.Locked, provider.Unlocked:
		return fieldLock
	case provider.Planned:
		return fieldPlanning + a.Value.ID
	case provider.Moved, provider.Renamed, provider.Rescheduled:
		return string(a.Kind)
	default:
		return ""
	}
}

// isReopening reports whether an entry has reopened the issue. On some trackers, a status does that.
func (m *Mapping) isReopening(card *tracker.Card, r *provider.Report, a *provider.Action) bool {
	if a.Kind != provider.Moved {
		return a.Kind == provider.Reopened
	}
	if m.Project == nil || m.StatusIsLabel || r.NoStatus {
		return false
	}
	is := func(id string, open bool) bool {
		return slices.ContainsFunc(m.Project.Statuses, func(s trigger.HookStatus) bool { return s.ID == id && s.Reopens == open })
	}
	reopensCard := !IsOpen(card) && !r.Issue.Closed
	return reopensCard || (is(a.From, false) && is(a.Value.ID, true))
}

// mayBeOwn reports whether triggerd may have caused an entry. The token's account can look like a person, and a write
// can have side effects, such as the removal of an exclusive label.
func mayBeOwn(card *tracker.Card, a *provider.Action) bool {
	sent := card.Upstream.Sent
	if len(sent) >= SentMax && a.At.Before(sent[0].At) {
		return true // the card has forgotten the writes of that time
	}
	_, w := writeOfAction(card, a)
	return slices.ContainsFunc(sent, func(s tracker.Sent) bool {
		since := a.At.Sub(cmp.Or(s.Until, s.At.Add(window.Request)))
		switch {
		case s.Waits, a.At.Before(s.At.Add(-window.Skew)):
			return false
		case isWrite(w, &s):
			return since <= window.Late
		}
		return a.Kind != provider.Reopened && since <= window.Skew
	})
}

// EditEntries returns the edits by people and by the author that a report has, and a card's comments lack. The card may
// lack the comment itself, if that predates the import. Its edit is then news since a time.
func (r Reviser) EditEntries(comments []tracker.Comment, author string, since time.Time) (edits []provider.Action) {
	for i := range r.Report.Revisions.Texts {
		revision := &r.Report.Revisions.Texts[i]
		text := r.onCard(revision.Comment)
		have := &tracker.Comment{Actor: text.Actor, Account: text.Account, EditedAt: since}
		if at := slices.IndexFunc(comments, sameAs(&text)); at >= 0 {
			have = &comments[at]
		} else if !text.At.Before(since) || isOwnComment(&revision.Comment) { // a new comment has an event of its own
			continue
		}
		if text.Body == have.Body || !text.EditedAt.After(have.EditedAt) {
			continue
		}
		by := revision.Editor
		if by.Login == "" || by.Login == have.Actor.ID { // whose access was looked up when the comment arrived
			by = provider.Person{Login: have.Actor.ID, Bot: have.Actor.Kind != tracker.ActorHuman, Presumed: have.Account.Presumed}
		}
		by.Bot = by.Bot || tracker.ContainsFold(r.Hook.BotAccounts, by.Login)
		if !by.Bot || (by.Login == author && !isOwnComment(&revision.Comment)) {
			edits = append(edits, provider.Action{Kind: provider.Touched, Value: provider.Named{Name: "edited comment"}, By: by, At: text.EditedAt})
		}
	}
	return edits
}

// IsReported reports whether an event has told that an entry's author was active at its time, or later.
func IsReported(a *provider.Action, changes history.Changes) bool {
	return slices.ContainsFunc(changes, func(e trigger.Event) bool {
		anonymous := e.Actor.ID == "" && a.Kind != provider.Touched && !a.By.Bot // a snapshot may have shown the change
		recent := !cmp.Or(e.Entry.At, e.OccurredAt).Before(a.At.Add(-window.Skew))
		return recent && e.IsActivity() && (anonymous || e.Actor.ID == a.By.Login)
	})
}

// IsSuperseded reports whether the card's quiet time began no earlier than an entry, and a trigger has acted in that
// time. The entry would not have postponed the action, so it must not take back a warning or a closing.
func IsSuperseded(a *provider.Action, card *tracker.Card, changes history.Changes) bool {
	quietFrom := card.LastActive().Add(window.Skew)
	if a.At.After(quietFrom) {
		return false
	}
	return slices.ContainsFunc(changes, func(e trigger.Event) bool {
		isDo := e.Action != nil && e.Action.Launch == ""
		hasOwnCause := e.FollowsTimer || e.OccurredAt.After(quietFrom) // a response to activity has the activity's time
		return isDo && hasOwnCause && e.At.After(quietFrom)
	})
}
