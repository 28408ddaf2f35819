// Package mirror merges what any tracker reports about an issue into its card, and says which changes of
// a card the issue lacks. It does no I/O.
package mirror

import (
	"cmp"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var (
	// ErrNoCard says that the card can't be made of the delivery alone, because that does not report
	// the issue, or its status on the hook's project. Ask the tracker for the issue (Found), apply what
	// Missed returns, and then the delivery again.
	ErrNoCard = errors.New("the issue has no card yet, and has to be looked up")
	// ErrNewStatus says that no column stands for the status on the hook's project. Add the columns
	// that are missing, and apply the delivery again.
	ErrNewStatus = errors.New("the project has a new status, which is not a column of the board yet")
	// ErrDeleted says that the issue gets no card for what happened before its card was deleted.
	ErrDeleted = errors.New("the issue's card was deleted on the board after that")
)

// Merge returns the tracker.Changer that applies one delivery to its card.
//
// Deliveries arrive in any order, and some are lost. So each card has a mirror of its
// issue (tracker.Upstream), and only a change of the mirror changes the card (ADR 20).
// What people and triggers changed on the board only, such as a spent label, stays as
// it is.
//
// A delivery has two parts. Its action says that one field was changed, and by whom.
// Its snapshot has the values of all fields, without saying who changed them.
//
// If the issue is new and the delivery is not its author's, this only creates the card as
// the author left it. Call Merge a second time for the event of the delivery's action (see
// Change.ByAuthor).
func Merge(m Mapping, d *Change) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		g := &merge{Mapping: m, d: d.withAuthorOf(card, m.Outsiders), card: card, now: now}
		switch {
		case card == nil && (d.Gone() || m.OnlyExisting), d.Partial && d.Status != nil && m.Project == nil:
			return nil, nil, nil
		case d.Status != nil && d.Status.ID != "" && d.Partial && m.statusColumn(d.Status.ID) == "":
			return nil, nil, ErrNewStatus
		case card == nil && d.Status != nil && d.Partial && !d.Status.OnProject:
			return nil, nil, nil
		case card == nil && d.Asked.IsZero() && g.actionTime().Before(m.DeletedSince):
			return nil, nil, ErrDeleted
		case card == nil && (d.Partial || m.Project != nil && d.Status == nil && !g.isNew()):
			return nil, nil, ErrNoCard
		case card == nil:
			event := g.create()
			g.noteAbandoned(nil, event)
			g.attribute(nil, event)
			event.OccurredAt = g.occurredAt(nil)
			event.Entry = d.entry()
			return g.card, event, g.setFirstBlockers()
		case d.Gone() && card.BoardID != m.BoardID:
			return nil, nil, nil // only a hook of the card's own board deletes it
		case d.Gone():
			card.Deleted = true
			return card, &tracker.BoardEvent{
				Kind: tracker.KindDeleted, Actor: d.Sender.Actor(g.HookID), Cause: m.Cause, FromColumn: card.ColumnID, OccurredAt: g.occurredAt(card),
			}, nil
		}
		was := card.Clone()
		event := g.update()
		g.noteAbandoned(was, event)
		g.attribute(was, event)
		g.noteEditor(was)
		switch {
		case event == nil && reflect.DeepEqual(was, card):
			return nil, nil, nil
		case event == nil && was.ColumnID != card.ColumnID: // projections need an event
			event = g.imported()
			event.FromColumn = was.ColumnID
		case event == nil && len(g.renamed) > 0, event == nil && was.Locked != card.Locked: // timers need an event
			event = m.repaired(was, card)
		case event != nil:
			event.OccurredAt = g.occurredAt(was)
			event.MayBeOwn = d.MayBeOwn
			event.Entry = d.entry()
		}
		return card, event, nil
	}
}

// occurredAt returns when the tracker says that the change was made; zero if it does not say. was is the card
// before the delivery, or nil.
func (g *merge) occurredAt(was *tracker.Card) time.Time {
	at := g.d.changedAt()
	if status := g.d.Status; g.d.Partial && status != nil && status.SetAt.After(at) {
		at = status.SetAt // a move on a project does not update the issue
	}
	// A time that the card has known for a while is that of an earlier change. Deleting a label, for
	// example, changes many issues at once and updates none.
	if was != nil && at.Unix() == was.Upstream.Seen.Unix() && g.now.Sub(was.UpdatedAt) > window.Late {
		return time.Time{}
	}
	return at
}

// withAuthorOf returns the change with the author that the card knows, if the delivery only guesses. Where
// outsiders work through integrations, an edit that no other person has made is then that author's.
func (d *Change) withAuthorOf(card *tracker.Card, outsiders provider.OutsiderRights) *Change {
	if card == nil || card.Author.IsZero() || !d.Issue.Omitted.Author {
		return d
	}
	out := *d
	out.Issue.Author = provider.Person{ID: d.Issue.Author.ID, Login: card.Author.Login, Presumed: card.Author.Presumed}
	byGuess := d.Sender == d.Issue.Author && d.Sender.Presumed == tracker.Outsider
	if outsiders.ChangeOthers && d.Action == provider.Edited && (byGuess || d.ByBot() || d.Sender.Login == "") {
		out.Sender = out.Issue.Author
	}
	return &out
}

// merge is one delivery that is being applied to one card.
type merge struct {
	Mapping
	d   *Change
	now time.Time
	// card is changed in place. before is the card as the event shows it before the
	// change.
	card, before  *tracker.Card
	actionApplied bool // the action changed the card
	writesStatus  bool // the card's status was on its way to the tracker before
	// renamed has the keys of the labels and assignees that have a new name.
	renamed []string
}

// create makes the card of an issue that has none, and returns its event. It builds the
// card as it was before the delivery's action, and then applies the delivery as to any
// other card.
//
// For a new issue the event is its creation by its author. For an older issue it is the
// delivery's action: the labels that the issue had before must not fire triggers.
func (g *merge) create() *tracker.BoardEvent {
	i, byAuthor, isNew := g.d.Issue, g.d.likeAuthor(), g.isNew()
	g.card = &tracker.Card{
		BoardID: g.BoardID, ColumnID: g.column("", ""), Title: i.Title, Body: i.Body, External: new(g.d.Issue.External),
		OpenedAt: creationTime(&i),
		Upstream: tracker.Upstream{Since: g.DeletedSince, Facts: make(map[string]tracker.Fact)},
	}
	g.beginPull()
	if from := g.d.OldTitle; from != nil {
		g.card.Title = *from
	}
	if from := g.d.OldBody; from != nil {
		g.card.Body = *from
	}
	fields := g.snapshotFields()
	for key := range fields {
		if isNew && !byAuthor && (isLabel(key) || isPlanning(key)) {
			delete(fields, key) // a bot may have set them; their own deliveries say who did
		}
	}
	own := g.actionFields()
	for key, c := range own {
		fields[key] = c.from
	}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		value := fields[key]
		f := tracker.Fact{Value: value, At: g.snapshotTime(key), Quiet: !isNew || !byAuthor}
		if _, ok := own[key]; ok {
			f.At = time.Time{}
		}
		if value != "" {
			storeFact(&g.card.Upstream, key, f)
			g.setField(g.card, key, "", value)
		}
	}
	created := &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: i.Author.Actor(g.HookID), Contains: slices.Clone(g.d.contains)}
	if isNew && !g.d.ByAuthor() {
		created.ToColumn = g.card.ColumnID
		return created
	}
	event := g.update()
	if isNew {
		created.ToColumn = g.card.ColumnID
		return created
	}
	g.card.Upstream.Floor = i.UpdatedAt
	if event == nil { // projections need an event to learn of the card
		returnsOpen := !g.DeletedSince.IsZero() && !i.Closed
		if returnsOpen && g.StatusIsLabel && g.isNotPlanned(g.card.ColumnID) { // the label is left over from a closing
			g.card.ColumnID = g.OpenColumn
		}
		event = g.imported()
	}
	return event
}

// isNew reports whether the creation of an issue without a card is news.
func (g *merge) isNew() bool {
	d, i := g.d, g.d.Issue
	young := d.Asked.IsZero() && i.UpdatedAt.Sub(i.CreatedAt) <= window.NewFor
	return g.DeletedSince.IsZero() && !i.Transferred && (d.Action == provider.Opened || young)
}

// update applies the delivery to the card, and returns the event, if anything changed.
func (g *merge) update() *tracker.BoardEvent {
	g.completePlanning()
	g.before, g.writesStatus = g.card.Clone(), g.isWritingStatus(g.card, g.now)
	up, at := &g.card.Upstream, g.issueTime()
	if up.Facts == nil {
		up.Facts = make(map[string]tracker.Fact)
	}
	g.adoptFormerFacts()
	fields, own := g.fields()
	g.beginRenames(fields, own)
	keys := slices.Sorted(maps.Keys(fields))
	withholds := slices.ContainsFunc(keys, func(key string) bool {
		_, isOwn := own[key]
		return !isOwn && g.mayBeFromForm(key, fields[key])
	})
	complete := !g.d.Partial && !withholds
	for _, key := range keys {
		switch c, ok := own[key]; {
		case ok:
			g.applyAction(key, c)
		case g.mayBeFromForm(key, fields[key]):
		case withholds && isLabel(key) && fields[key] == "": // the card would lose a label without gaining its replacement
		default:
			g.applySnapshot(key, fields[key])
		}
	}
	g.finishRenames()
	if !g.d.Partial && !at.Before(up.Seen) {
		g.card.SetAttachments(g.attachments(at))
	}
	if complete && !at.Before(up.Seen) {
		up.Seen, g.card.External = at, new(g.d.Issue.External) // the repository may have been renamed
		for key, f := range up.Facts {
			if !g.d.Asked.IsZero() && !isStatus(key) && f.Delivery == "" && f.At.Before(at) {
				if isInHistory(key) && !f.Quiet {
					f.ToldAt = cmp.Or(f.ToldAt, f.At)
				}
				f.At = at // the history's time is not exact, and an older snapshot may still arrive
				up.Facts[key] = f
			}
		}
	}
	maps.DeleteFunc(up.Facts, func(key string, f tracker.Fact) bool {
		return f.Value == "" && !isStatus(key) && f.At.Before(up.Seen.Add(-time.Second))
	})
	return g.changeEvent()
}

// attachments returns the files to take from a snapshot of that time. A snapshot from the same second as the last
// one may be older, so it removes no file from the issue, unless the tracker was asked later.
func (g *merge) attachments(at time.Time) map[string][]tracker.Attachment {
	files := maps.Clone(g.d.Issue.Attachments)
	if listed, ok := files[""]; ok && at.Equal(g.card.Upstream.Seen) && at.Equal(g.d.Issue.UpdatedAt) {
		unlisted := slices.DeleteFunc(g.card.AttachmentsOf(""), func(have tracker.Attachment) bool {
			return slices.ContainsFunc(listed, func(a tracker.Attachment) bool { return a.URL == have.URL })
		})
		files[""] = slices.Concat(listed, unlisted)
	}
	return files
}

// fact returns the last known change of a field.
func (g *merge) fact(key string) tracker.Fact {
	f, ok := g.card.Upstream.Facts[key]
	if !ok && !isStatus(key) { // the times of issues say nothing of their statuses
		f.At = g.card.Upstream.Floor
	}
	if key == fieldState {
		f.Value = g.stateOf(g.card)
	}
	return f
}

// noteFact stores the last change of a field.
func noteFact(up *tracker.Upstream, key string, f tracker.Fact) {
	if isStatus(key) {
		if f.Told, f.ToldAt = up.Facts[key].Told, up.Facts[key].ToldAt; f.Value != "" && !f.Quiet {
			f.Told, f.ToldAt = f.Value, f.At
		}
	}
	f.Seq = max(f.Seq, up.Facts[key].Seq)
	storeFact(up, key, f)
}

// seen returns the time of the newest snapshot that has the field.
func (g *merge) seen(key string) time.Time {
	if isStatus(key) {
		return g.fact(key).At
	}
	return g.card.Upstream.Seen
}

// snapshotTime returns the time of the delivery's snapshot.
func (g *merge) snapshotTime(key string) time.Time {
	if isStatus(key) {
		return g.d.Status.At
	}
	return g.issueTime()
}

// issueTime returns the time of the issue's snapshot. The tracker tells it in seconds. If it was asked later,
// the snapshot has all changes of that second, and a webhook that tells of one of them is older.
func (g *merge) issueTime() time.Time {
	at := g.d.Issue.UpdatedAt
	if g.d.Asked.After(at.Add(window.Skew)) {
		at = endOfSecond(at)
	}
	return at
}

func endOfSecond(t time.Time) time.Time {
	return t.Truncate(time.Second).Add(time.Second - time.Millisecond)
}

// IsSettled reports whether the card's latest snapshot was requested after the issue's latest edit had ended.
func IsSettled(card *tracker.Card) bool {
	return card.Upstream.Seen.Equal(endOfSecond(card.Upstream.Seen))
}

// applySnapshot applies a field that the delivery's action is not about. Snapshots have
// times in seconds. So if the field's last change was in the same second, the snapshot
// may be older, and is ignored, unless the tracker was asked for it later.
func (g *merge) applySnapshot(key, value string) {
	up, at, f := &g.card.Upstream, g.snapshotTime(key), g.fact(key)
	if f.Value == value || at.Before(g.seen(key)) {
		return
	}
	if !at.After(f.At) && !g.d.Asked.After(f.At.Add(window.Skew)) {
		return
	}
	if g.echoOf(key, change{f.Value, value}, at, true) != nil {
		switch reversed := reversedAt(up, writeOf(key, f.Value, value)); {
		case reversed.IsZero():
			noteFact(up, key, tracker.Fact{Value: value, At: at})
			return
		case !g.d.Asked.After(reversed.Add(window.Skew)):
			return // it may be from between the two writes, so a later snapshot decides
		}
	}
	if isStatus(key) && g.writesStatus && (!g.d.Status.Inline || g.d.ByBot()) {
		return // The tracker's own workflow may have set it
	}
	// The snapshot does not say who made this change. If a bot sent the delivery, the
	// bot may have made this change, too, and it must not look like a person's. So no
	// event reports it until the change's own delivery arrives. Statuses have a history that
	// says who moved the card on a project; the rest, such as a status that was deleted, is nobody's move.
	quiet := g.d.ByBot() && g.d.Action != provider.Changed || isStatus(key) && !g.d.Status.Inline
	quiet = quiet || g.isFirstPriority(key) || g.isFirstLock(key)
	noteFact(up, key, tracker.Fact{Value: value, At: at, Quiet: quiet})
	g.setField(g.card, key, f.Value, value)
	// A due date that the mirror learns for the first time, after an upgrade, is no change.
	firstDue := key == fieldDue && f.Value == ""
	// Nor is the reason of an issue that was closed before the connection had a column for it.
	firstReason := key == fieldState && f.Value == stateClosed && value == stateNotPlanned
	if quiet || firstDue || firstReason {
		g.setField(g.before, key, f.Value, value)
	}
}

// actionTime returns when the delivery's action happened.
func (g *merge) actionTime() time.Time { return cmp.Or(g.d.At, g.d.Issue.UpdatedAt, g.now) }

// applyAction applies the field that the delivery's action is about. The action is
// ignored if the mirror knows a later value, or an event has reported this one already.
func (g *merge) applyAction(key string, c change) {
	up, at, value, f := &g.card.Upstream, g.actionTime(), c.to, g.fact(key)
	if isPlanning(key) && !at.After(f.ToldAt) {
		return // it happened before the card had the field
	}
	sent := g.echoOf(key, c, at, false)
	if sent != nil && !sent.Until.IsZero() || g.isRemovedSince(key, value, at) {
		return // the mirror has it, or something later
	}
	// The history is read before each write of a status, so an entry that is new is later than that write.
	exact, laterID := f.Delivery != "" && g.d.ID != "", g.d.follows(f) || isStatus(key) && g.d.Seq > f.Seq
	// A label or assignee with another name is the same one, renamed.
	same := f.Value == value || isListed(key) && f.Value != "" && value != ""
	// covered: the mirror's value is as new as the action.
	var covered bool
	if exact {
		// Within a second, the same value again is a replay: delivery ids are not signed.
		replay := same && (g.d.Seq == 0 || f.Delivery == tracker.OwnWrite)
		covered = at.Before(f.At) || at.Equal(f.At) && (replay || !laterID)
	} else {
		covered = !at.After(f.At.Add(window.Skew))
	}
	covered = covered || same && g.isLateWebhook(key, f, at)
	if !same && (at.Before(g.seen(key)) || at.Before(f.At) || covered && exact) {
		return // undone since
	}
	unreported := f.Quiet && value != "" && !isText(key) && !at.Before(up.Since) && g.hasValue(g.card, key, value)
	if same && covered && !unreported || isStatus(key) && same && value == "" {
		isLatest := laterID || g.mayRepeatOwnWrite(key, f, at)
		if !at.Before(f.At) && isLatest && g.d.ID != "" {
			f.At, f.Delivery = at, g.d.ID
			f.Seq = max(f.Seq, g.d.Seq)
			storeFact(up, key, f)
		}
		return
	}
	if at.Before(f.At) {
		at = f.At
	}
	noteFact(up, key, tracker.Fact{Value: value, At: at, Delivery: g.d.ID, Seq: g.d.Seq})
	if sent != nil || isStatus(key) && g.d.ByBot() && g.writesStatus {
		return
	}
	g.actionApplied = true
	g.setField(g.card, key, f.Value, value)
	// The event has to show the value as new, although the card had it, if no event has
	// reported it, or if it was removed meanwhile and that delivery was lost.
	if same && value != "" && (f.Quiet && !isText(key) || isListed(key) || isStatus(key)) && g.hasValue(g.before, key, value) {
		from := ""
		if isStatus(key) || isPlanning(key) || key == fieldDue {
			from = c.from
		}
		g.setField(g.before, key, value, from)
	}
	// An old status without a column only falls back on one, so it is unknown where the issue came from.
	if isStatus(key) && g.lacksColumn(c.from) && (same || g.statusColumn(f.Value) == "") && g.hasValue(g.before, key, c.from) {
		g.before.ColumnID = ""
	}
	if key == fieldState && value == "" && !g.d.ByBot() && g.card.ColumnID != g.before.ColumnID {
		// A person has reopened the issue. That event shows all labels to the triggers,
		// so all have been reported.
		for k, f := range up.Facts {
			f.Quiet = false
			up.Facts[k] = f
		}
	}
}
