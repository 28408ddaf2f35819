package ops

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Limits of one page of a timeline.
const (
	// timelineEvents and timelineRows are how many events and rows of the card it reads.
	timelineEvents = 100
	timelineRows   = 500
	// timelineReads is how often it reads more events because most are notices.
	timelineReads = 5
	// commentShownBytes is how much of a comment it has.
	commentShownBytes = 1000
)

// Timeline is a page of what happened to a card, newest first.
type Timeline struct {
	Entries []TimelineEntry
	// Next is where the next page begins; nil on the last.
	Next *TimelineKey
}

// TimelineKey is a place in a timeline. The events with lower seqs follow, and the first so many
// comments of the card.
type TimelineKey struct {
	Seq      int64
	Comments int
}

// TimelineEntry is a change of a card with what came of it.
type TimelineEntry struct {
	EventBrief
	FromColumn  string             `json:"from_column,omitempty"`
	ToColumn    string             `json:"to_column,omitempty"`
	Board       string             `json:"board,omitempty" doc:"the board of a keyed card after the change"`
	FromBoard   string             `json:"from_board,omitempty" doc:"the board of from_column, if the card changed boards"`
	Added       []string           `json:"added,omitempty" doc:"labels or assignees"`
	Removed     []string           `json:"removed,omitempty" doc:"labels or assignees"`
	Action      *tracker.ActionRef `json:"action,omitempty" doc:"the action that made the change"`
	Also        []TimelineChange   `json:"also,omitempty" doc:"the other kinds of changes that the edit or the action made"`
	PullRequest bool               `json:"pull_request,omitempty" doc:"the change created the card of a pull request"`
	Refused     []string           `json:"refused,omitempty" doc:"the fields of a result that the application didn't store, and has taken back with this change"`
	// Title is the card's new title, if the change gave it one.
	Title    string            `json:"title,omitempty"`
	AlsoBody bool              `json:"also_body,omitempty" doc:"with title: the body has changed too"`
	Due      string            `json:"due,omitempty" doc:"the new due date, or none if the change removed it"`
	DueOnly  bool              `json:"due_only,omitempty" doc:"with due: the title and the body have not changed"`
	Lock     string            `json:"lock,omitempty" doc:"if the change locked or unlocked the conversation: unlocked, locked, or with a reason such as locked as spam"`
	Comment  *TimelineComment  `json:"comment,omitempty"`
	Ran      string            `json:"ran,omitempty" doc:"the trigger that a person ran manually"`
	Report   *TimelineReported `json:"report,omitempty" doc:"the launch that the event reports"`
	// Notices are the reviews, or ended checks or workflows, newest first. Those by the same actor
	// with no other change in between are one entry, since a commit can have a hundred checks.
	Notices []tracker.Notice `json:"notices,omitempty" doc:"reviews, ended checks or ended workflows, newest first"`
	// Write is nil unless the change was made in triggerd, to the card of an issue.
	Write *WriteResult `json:"write,omitempty" doc:"whether the change has reached the card's tracker"`
	// Unread changes have not been matched yet.
	Unread bool `json:"unread,omitempty" doc:"the change has not been processed yet"`
	// Missing is set if nothing was launched: what one subscription each would have needed besides.
	Missing []Missing `json:"missing,omitempty" doc:"nothing was launched, but each of these triggers missed by one condition"`
	// Rows are the rows that the change made, by subscription.
	Rows []TimelineRow `json:"-"`
}

// TimelineChange is a further change that the event of an action contains.
type TimelineChange struct {
	Kind    tracker.Kind `json:"kind"`
	Added   []string     `json:"added,omitempty" doc:"labels or assignees"`
	Removed []string     `json:"removed,omitempty" doc:"labels or assignees"`
}

// TimelineComment is a comment, the text of which may be cut.
type TimelineComment struct {
	ID       string `json:"id"`
	Text     string `json:"text"`
	Cut      bool   `json:"cut,omitempty" doc:"the comment is longer"`
	URL      string `json:"url,omitempty" doc:"the comment on the tracker that it comes from"`
	Outsider bool   `json:"outsider,omitempty" doc:"its author lacks triage access on the tracker"`
	Markdown string `json:"markdown,omitempty" doc:"the text with its display names escaped for Markdown, if that differs"`
}

// TimelineReported names the launch that an event reports.
type TimelineReported struct {
	Effect string `json:"effect"`
	Bot    string `json:"bot,omitempty"`
}

// TimelineRow is a row with the short answer to what became of it.
type TimelineRow struct {
	*trigger.Effect
	Answer Answer
}

// Missing is the one thing that kept a change from firing a subscription.
type Missing struct {
	Subscription string `json:"subscription"`
	Bot          string `json:"bot"`
	match.Condition
}

// Timeline returns a page of what happened to a card, from a place on, or from the newest change if
// after is nil. A page can be short before the last one. Events go after some days, but rows and
// comments stay longer, and are then told without them.
func (x *Explainer) Timeline(ctx context.Context, tenantID, cardID string, after *TimelineKey, limit int) (*Timeline, error) {
	t := timeline{Explainer: x}
	if err := t.read(ctx, tenantID, cardID, after); err != nil {
		return nil, fmt.Errorf("timeline of card %s/%s: %w", tenantID, cardID, err)
	}
	t.until = time.Now().Add(x.Time / 5) // a slow database must not use up the time for evaluating
	return t.page(after, limit), nil
}

// timeline is what one page is made of.
type timeline struct {
	*Explainer
	names    tracker.NameSource
	until    time.Time
	head     trigger.Head
	events   []trigger.Event // newest first
	rows     []trigger.Effect
	comments []tracker.Comment // oldest first
	subs     []trigger.Subscription
	writes   map[*trigger.Event]*WriteResult
	// more says that there are older events.
	more bool
	// end is the highest seq that is left to the next page; 0 if none is.
	end int64
}

func (t *timeline) read(ctx context.Context, tenantID, cardID string, after *TimelineKey) error {
	card, err := tracker.CardGet(ctx, t.store, tenantID, cardID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return err
	}
	if t.head, err = readHead(ctx, t.store, tenantID); err != nil {
		return err
	}
	before := t.head.Seq + 1
	if after != nil {
		before = after.Seq
	}
	if err := t.readEvents(ctx, tenantID, cardID, before); err != nil {
		return err
	}
	if t.rows, err = t.store.EffectList(ctx, trigger.EffectQuery{
		TenantID: tenantID, CardIDs: []string{cardID}, Newest: true, AfterID: trigger.EventID(tenantID, before), Limit: timelineRows,
	}); err != nil {
		return err
	}
	if card != nil && card.CommentCount > 0 {
		if t.comments, err = t.store.CardComments(ctx, tenantID, cardID); err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
		t.comments = card.Comments(t.comments)
	}
	if t.subs, err = t.store.Subscriptions().List(ctx, tenantID); err != nil {
		return err
	}
	if err := NameWaits(ctx, t.store, tenantID, pointersTo(t.rows)...); err != nil {
		return err
	}
	t.names = declared.NewNames(ctx, t.store.Boards(), t.store, tenantID)
	t.bound()
	if after == nil {
		t.events = append(pendingEvents(card, t.events), t.events...)
	}
	if err := t.normalize(ctx, tenantID, t.events); err != nil {
		return err
	}
	return t.readWrites(ctx, tenantID)
}

// readEvents reads the events before a seq.
func (t *timeline) readEvents(ctx context.Context, tenantID, cardID string, before int64) error {
	t.more = true
	for changes, reads := 0, 0; t.more && changes < timelineEvents/2 && reads < timelineReads; reads++ {
		page, err := t.store.EventListByCard(ctx, tenantID, cardID, before, timelineEvents)
		if err != nil {
			return err
		}
		for i := range page {
			if before = page[i].Seq; page[i].Notice == nil && page[i].Source != trigger.SourceExternal {
				changes++
			}
		}
		t.events, t.more = append(t.events, page...), len(page) == timelineEvents
	}
	return nil
}

// bound leaves to the next page what was read in part, and adds the events that only rows remember.
func (t *timeline) bound() {
	if t.more {
		t.end = t.events[len(t.events)-1].Seq - 1
	}
	if len(t.rows) == timelineRows {
		// The last event may have more rows. If they are all of one event, the rest is not shown.
		t.end = max(t.end, t.rows[len(t.rows)-1].EventSeq)
		if t.end == t.rows[0].EventSeq {
			t.end--
		}
	}
	for i := range t.rows {
		r := &t.rows[i]
		if !slices.ContainsFunc(t.events, func(e trigger.Event) bool { return e.Seq == r.EventSeq }) {
			e := r.Event
			e.TenantID, e.Seq = r.TenantID, r.EventSeq
			t.events = append(t.events, e)
		}
	}
	t.events = slices.DeleteFunc(t.events, func(e trigger.Event) bool { return e.Seq <= t.end })
	slices.SortStableFunc(t.events, func(a, b trigger.Event) int { return int(b.Seq - a.Seq) })
}

func (t *timeline) page(after *TimelineKey, limit int) *Timeline {
	out := &Timeline{Entries: []TimelineEntry{}}
	last := TimelineKey{Seq: t.head.Seq + 1, Comments: len(t.comments)}
	if after != nil {
		last = TimelineKey{after.Seq, min(after.Comments, len(t.comments))}
	}
	full := func() bool {
		if len(out.Entries) == limit {
			out.Next = &last
		}
		return out.Next != nil
	}
	// Comments whose events are gone come in by their time.
	tellComments := func(since time.Time) {
		for ; last.Comments > 0; last.Comments-- {
			c := &t.comments[last.Comments-1]
			hasEvent := slices.ContainsFunc(t.events, func(e trigger.Event) bool { return e.CommentID == c.ID })
			if hasEvent || !c.At.After(since) || full() {
				return
			}
			out.Entries = append(out.Entries, TimelineEntry{EventBrief: EventBrief{Kind: tracker.KindCommented, At: c.At, Actor: c.Actor}, Comment: newTimelineComment(c)})
		}
	}
	for i := range t.events {
		e := &t.events[i]
		tellComments(e.At)
		if entry := t.entry(e); entry != nil && !joined(out.Entries, entry) {
			if full() {
				return out
			}
			out.Entries = append(out.Entries, *entry)
		}
		if e.Seq > 0 {
			last.Seq = e.Seq
		}
		if at := t.comment(e.CommentID); at >= 0 {
			last.Comments = at
		}
	}
	if t.end > 0 {
		last.Seq = t.end + 1
		out.Next = &last
		return out
	}
	tellComments(time.Time{})
	return out
}

// joined adds notices to an entry that can tell them, too. It returns false if there is none.
func joined(entries []TimelineEntry, e *TimelineEntry) bool {
	for i := range slices.Backward(entries) {
		to := &entries[i]
		if len(e.Notices) == 0 || len(e.Rows) > 0 || len(to.Notices) == 0 || len(to.Rows) > 0 {
			return false
		}
		if to.Kind == e.Kind && to.Actor == e.Actor {
			to.Notices = append(to.Notices, e.Notices...)
			return true
		}
	}
	return false
}

// comment returns the place of a comment; -1 if it is not kept.
func (t *timeline) comment(id string) int {
	return slices.IndexFunc(t.comments, func(c tracker.Comment) bool { return c.ID == id })
}

func newTimelineComment(c *tracker.Comment) *TimelineComment {
	return &TimelineComment{
		ID: c.ID, Text: tracker.Clip(c.Body, commentShownBytes), Cut: len(c.Body) > commentShownBytes, URL: c.URL, Outsider: c.ByOutsider(),
		Markdown: tracker.Clip(c.Markdown, commentShownBytes),
	}
}

// isSecondTimer reports whether a backfill's row has ended because one of the card's own events had started the same timer.
func (t *timeline) isSecondTimer(row *trigger.Effect) bool {
	if row.Event.Kind != trigger.KindTimerStarted || row.Outcome != trigger.OutcomeNoLongerMatches {
		return false
	}
	return slices.ContainsFunc(t.rows, func(other trigger.Effect) bool {
		sameTimer := other.SubscriptionID == row.SubscriptionID && other.Timer == row.Timer
		return sameTimer && other.EventSeq < row.EventSeq && other.State != trigger.StateDiscarded
	})
}

// entry tells of an event, or returns nil if there is nothing to tell.
func (t *timeline) entry(e *trigger.Event) *TimelineEntry {
	out := &TimelineEntry{
		EventBrief: *briefOf(e), FromColumn: e.FromColumn, ToColumn: e.ToColumn, Added: e.Added, Removed: e.Removed,
		Unread: e.Seq == 0 || e.Seq > t.head.Cursor,
	}
	out.FromBoard = tracker.NameOf(e.FromBoardID())
	if e.OfKeyedCard() {
		out.Board = tracker.NameOf(e.BoardID)
	}
	out.Action = e.Action
	out.Refused = e.Refused
	out.Lock = wording.NewLock(&e.BoardEvent)
	out.Write = t.writes[e]
	for _, other := range e.Also() {
		out.Also = append(out.Also, TimelineChange{other.Kind, other.Added, other.Removed})
	}
	launches, news := false, false
	for i := range slices.Backward(t.rows) {
		r := &t.rows[i]
		if e.Seq == 0 || r.EventSeq != e.Seq {
			continue
		}
		if t.isSecondTimer(r) {
			return nil
		}
		sub := &trigger.Subscription{}
		if at := slices.IndexFunc(t.subs, func(s trigger.Subscription) bool { return s.ID == r.SubscriptionID }); at >= 0 {
			sub = &t.subs[at]
		}
		out.Rows = append(out.Rows, TimelineRow{r, logEntry(r, sub).Answer})
		launches = launches || r.Job().ForBot() || r.Job().IsAction()
		// That GitHub was told is no news, unless it failed.
		news = news || r.Job().ForBot() || r.Job().IsAction() || r.HookID == "" || r.State == trigger.StateFailed
	}
	slices.SortStableFunc(out.Rows, func(a, b TimelineRow) int { return compareRows(a.Effect, b.Effect) })
	switch {
	case e.Fires != "" && e.Kind != trigger.KindTimerStarted && !e.Swept():
		out.Ran = tracker.NameOf(e.Fires)
	case trigger.IsEffectEvent(e.Kind):
		var r trigger.EffectReport
		if json.Unmarshal([]byte(e.Payload), &r) == nil && r.Effect != "" {
			out.Report = &TimelineReported{r.Effect, tracker.NameOf(r.Bot)}
		}
	}
	// The row that is reported tells it itself, and so does a row that took its label off the card.
	// A place within a column is no news.
	dull := e.Source == trigger.SourceVoid || trigger.IsEffectEvent(e.Kind) || e.Kind == tracker.KindReordered || e.Kind == tracker.KindProjected || t.spent(e)
	onlyOnBoard := out.Write != nil && out.Write.State == WriteBoardOnly
	if dull && !news && !onlyOnBoard {
		return nil
	}
	out.PullRequest = e.Before == nil && e.After != nil && e.After.External.IsPullRequest()
	if e.Before != nil && e.After != nil && e.Before.Title != e.After.Title {
		out.Title = e.After.Title
		out.AlsoBody = e.TitleAndBody
	}
	if e.Before != nil && e.After != nil && e.Before.Due != e.After.Due {
		out.Due = cmp.Or(e.After.Due, duedate.None)
		out.DueOnly = e.DueOnly
	}
	if e.Notice != nil {
		out.Notices = []tracker.Notice{*e.Notice}
	}
	if at := t.comment(e.CommentID); at >= 0 {
		out.Comment = newTimelineComment(&t.comments[at])
	}
	if !launches && !out.Unread && changesCard(e) && e.Kind != tracker.KindDeleted {
		out.Missing = t.missing(e)
	}
	return out
}

// spent reports whether a launch took its one-shot labels off the card with this event.
func (t *timeline) spent(e *trigger.Event) bool {
	return e.Kind == tracker.KindUnlabeled && e.Actor.Kind == tracker.ActorBot && slices.ContainsFunc(t.rows, func(r trigger.Effect) bool {
		return r.ConsumeMarked && r.BotID == e.Actor.ID && e.Cause.Has(r.SubscriptionID, r.CardID) &&
			!slices.ContainsFunc(e.Removed, func(l string) bool { return !tracker.ContainsFold(r.Consume, l) })
	})
}

// missing returns the subscriptions that the event brought near to firing: they lacked one thing
// only. It leaves out those that were changed since, as it is not known what they lacked then.
func (t *timeline) missing(e *trigger.Event) (out []Missing) {
	for i := range t.subs {
		s := &t.subs[i]
		if s.Disabled || s.On.BoardID != "" && s.On.BoardID != e.BoardID || e.Seq <= s.ActiveFromSeq || s.UpdatedAt.After(e.LoggedAt) {
			continue
		}
		if time.Now().After(t.until) {
			return out
		}
		sim := simulator{m: t.matchers.Of(s), names: t.names}
		if c := sim.missing(e); c != nil && !sim.m.ReadsFinished() { // the timeline has no boards to evaluate that with
			out = append(out, Missing{s.Name(), tracker.NameOf(s.BotID), *c})
		}
	}
	return out
}

// missing returns the one thing that kept the event from firing the subscription; nil if it was
// more, or if the event changed nothing of it.
func (sim simulator) missing(e *trigger.Event) *match.Condition {
	v := sim.verdict(e)
	if v.Fires || v.Error != "" || countMissing(&v) != 1 {
		return nil
	}
	only := &v.Unmet()[0]
	if !only.OfCard() && only.Name != "actor" && only.Name != "on.actors" {
		return nil
	}
	if match.FiresOnEvent(sim.m.Subscription()) || e.Before == nil {
		return only
	}
	was := *e
	was.Before, was.After = nil, e.Before
	if v := sim.verdict(&was); countMissing(&v) <= 1 {
		return nil
	}
	return only
}

// countMissing counts what kept an event from firing a subscription: each label counts.
func countMissing(v *match.Verdict) (n int) {
	for _, c := range v.Unmet() {
		if c.Name == "if.labels_any" { // one of them is enough
			c.Lacks = nil
		}
		n += max(1, len(c.Lacks)+len(c.Extra))
	}
	return n
}
