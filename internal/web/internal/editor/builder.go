// Package editor is the model behind the page that edits a trigger. It turns a trigger into a sentence with menus,
// and applies the page's form to it. It does no I/O: package web has the handlers and the templates.
package editor

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Builder is a trigger that is being edited. The page shows it as a sentence with menus
// (Lines), and the form says how the visitor changed it (Read).
type Builder struct {
	*Vocabulary
	Draft Draft
	// Spec is the trigger that the page shows and that is saved, and Event the start of its sentence.
	Spec  trigger.SubscriptionSpec
	Event string
	// Wrong has the errors of fields, as sentences.
	Wrong map[string]string
	// IsNew says that the trigger is not stored yet.
	IsNew bool
	// SavedAs is the name of a stored trigger.
	SavedAs string
	// Address is that of a new bot. It may have a secret, so the draft does not keep it.
	Address string
	// AddressName is what the visitor calls that bot. It may be empty.
	AddressName string
	// narrowedBy is what has given the trigger a board in place of any board.
	narrowedBy string
	// addsColumn gives the sentence another menu of columns.
	addsColumn bool
	// Unseen says that the form's menus have changed the trigger in a way that its page did not show.
	Unseen bool
}

// starts are the starts of sentences that one can choose.
var starts = []struct {
	value, words string
	kinds        []tracker.Kind
}{
	{"is", "a card is", nil},
	{eventEnters, "a card enters", nil},
	{eventMoves, "a card moves", []tracker.Kind{tracker.KindMoved}},
	{"created", "a card is created", []tracker.Kind{tracker.KindCreated}},
	{eventLabeled, "a label is added", []tracker.Kind{tracker.KindLabeled}},
	{eventRelabeled, "a label is added to an existing card", []tracker.Kind{tracker.KindLabeled}},
	{"unlabeled", "a card loses a label", []tracker.Kind{tracker.KindUnlabeled}},
	{"assigned", "a card gets an assignee", []tracker.Kind{tracker.KindAssigned}},
	{eventEdited, "a card is edited", []tracker.Kind{tracker.KindEdited}},
	{eventActivity, "a card has any activity", []tracker.Kind{tracker.KindActivity}},
	{eventIdle, "nothing happens to a card", nil},
	{eventCommented, "someone comments", []tracker.Kind{tracker.KindCommented}},
	{eventCommand, "someone gives the command", nil},
	{eventPushed, "a pull request is opened or gets a push", []tracker.Kind{tracker.KindPushed}},
	{"linked", "a pull request is linked", []tracker.Kind{tracker.KindPullLinked}},
	{"merged", "a pull request is merged", []tracker.Kind{tracker.KindMerged}},
	{"revise", "a pull request needs another round", []tracker.Kind{tracker.KindChangesRequested, tracker.KindReviewed, tracker.KindChecksFailed, tracker.KindConflicted}},
	{"changes_requested", "a review requests changes", []tracker.Kind{tracker.KindChangesRequested}},
	{"reviewed", "a review has inline comments and no verdict", []tracker.Kind{tracker.KindReviewed}},
	{"checks_failed", "a pull request's checks fail", []tracker.Kind{tracker.KindChecksFailed}},
	{"conflicted", "a pull request has a conflict", []tracker.Kind{tracker.KindConflicted}},
	{"approved", "a pull request is approved", []tracker.Kind{tracker.KindApproved}},
	{"closed", "a pull request is closed without a merge", []tracker.Kind{tracker.KindPullClosed}},
	{"succeeded", "a run succeeds", []tracker.Kind{trigger.KindRunSucceeded}},
	{"failed", "a run fails", []tracker.Kind{trigger.KindRunFailed, trigger.KindRunLost}},
	{"ended", "a run ends", []tracker.Kind{trigger.KindRunSucceeded, trigger.KindRunFailed, trigger.KindRunLost}},
	{eventProblem, "a problem opens or clears", trigger.ProblemKinds()},
	{eventAsks, "a bot asks, or a launch is held", []tracker.Kind{trigger.KindRunNeedsInput, trigger.KindEffectHeld}},
	{eventAttention, "something needs attention", wording.NeedsAttention},
	{EventCustom, "another system sends the event", nil},
	{"schedule", "a schedule is due", nil},
	{eventSweep, "a schedule checks the cards", nil},
	{eventFeed, "a keyed card changes (the feed)", nil},
}

// formerStarts are offered only for a trigger that was saved with them. The first misses new cards, and the second
// sends a message for each failed launch.
var formerStarts = []string{eventRelabeled, eventAttention}

// The values of starts.
const (
	eventEnters   = "enters"
	eventMoves    = "moves"
	eventSchedule = "schedule"
	eventCommand  = "command"
	EventCustom   = "custom"
	eventOther    = "other"

	eventLabeled   = "labeled"
	eventRelabeled = "relabeled"
	eventEdited    = "edited"
	eventCommented = "commented"
	eventActivity  = "activity"
	eventPushed    = "pushed"
	eventIdle      = "idle"
	eventSweep     = "sweep"
	eventFeed      = "feed"
	eventProblem   = "problem"
	eventAsks      = "asks"
	eventAttention = "attention"
)

// entering has the kinds of events with which a card enters any column, sorted.
var entering = []tracker.Kind{tracker.KindCreated, tracker.KindMoved}

// labeling has the kinds of events with which a card gets a certain label, sorted.
var labeling = []tracker.Kind{tracker.KindCreated, tracker.KindLabeled}

// kindsOfStart returns the kinds of events that a start stands for.
func kindsOfStart(event string) []tracker.Kind {
	for _, start := range starts {
		if start.value == event {
			return start.kinds
		}
	}
	return nil
}

// EventOf returns the start of a trigger's sentence.
func EventOf(s *trigger.SubscriptionSpec) string {
	switch {
	case s.Feed:
		return eventFeed
	case s.Type().SelectsCards():
		return eventSweep
	case s.Type() == ruletype.Schedule:
		return eventSchedule
	case s.Type() == ruletype.Command:
		return eventCommand
	case len(s.On.Kinds) > 0 && !slices.ContainsFunc(s.On.Kinds, func(k tracker.Kind) bool { return !trigger.IsCustomKind(k) }):
		return EventCustom
	case len(s.On.Kinds) > 0:
		kinds := slices.Sorted(slices.Values(s.On.Kinds))
		switch namesLabel := len(asked(s)) > 0; {
		case slices.Equal(kinds, entering) && s.On.From == "":
			return eventEnters
		case namesLabel && slices.Equal(kinds, labeling):
			return eventLabeled
		case namesLabel && slices.Equal(kinds, kindsOfStart(eventRelabeled)):
			return eventRelabeled
		}
		for _, start := range starts {
			if slices.Equal(kinds, slices.Sorted(slices.Values(start.kinds))) {
				return start.value
			}
		}
		return eventOther
	case s.On.From != "":
		return eventMoves
	case s.On.To != "":
		return eventEnters
	case s.Type() == ruletype.Idle:
		return eventIdle
	}
	return "is"
}

// aboutCards reports whether a sentence with this start is about a card in a column.
func aboutCards(event string) bool {
	return slices.Contains([]string{
		"is", "created", eventLabeled, eventRelabeled, "unlabeled", "assigned", eventEdited, eventIdle, eventSweep, eventCommented, eventCommand, "linked", "merged",
	}, event)
}

// hasTarget reports whether a sentence with this start names the column that a card enters.
func hasTarget(event string) bool { return event == eventEnters || event == eventMoves }

// canLast reports whether a sentence with this start can describe a state that lasts.
func canLast(event string) bool {
	return hasTarget(event) || slices.Contains([]string{"is", "created", eventLabeled, eventRelabeled}, event)
}

// cardless reports whether such events may come without a card.
func cardless(event string) bool {
	return slices.Contains([]string{EventCustom, eventProblem, eventAsks, eventAttention}, event)
}

// Type returns the type that the trigger has once the visitor has completed its sentence.
func (b *Builder) Type() ruletype.Type {
	return ruletype.Of(ruletype.Given{
		Kinds:    b.Event != "is",
		Command:  b.Event == eventCommand,
		Schedule: b.Event == eventSchedule || b.Event == eventSweep,
		Board:    b.Event == eventSweep,
		For:      b.Spec.For != "",
		Idle:     b.Event == eventIdle || b.Spec.Idle != "",
		Digest:   b.Spec.Digest,
		Feed:     b.Event == eventFeed,
	})
}

// Scheduled reports whether the trigger has a schedule.
func (b *Builder) Scheduled() bool { return b.Type().Scheduled() }

// HasCard reports whether the trigger's launches or actions can have a card.
func (b *Builder) HasCard() bool {
	return b.Type().HasCard() && b.Event != eventProblem
}

// ByClock reports whether time fires the trigger, so that nobody is its actor.
func (b *Builder) ByClock() bool { return b.Scheduled() || b.Event == eventIdle }

// ByPeople reports whether people can cause events of these kinds.
func ByPeople(kinds []tracker.Kind) bool {
	return !slices.ContainsFunc(kinds, func(k tracker.Kind) bool { return trigger.SourceOf(k) == trigger.SourceCustom })
}

// followsRun reports whether an event of this kind may report on what a bot has pushed.
func followsRun(kind tracker.Kind) bool {
	return trigger.IsCustomKind(kind) || slices.Contains(kindsOfStart("revise"), kind) || kind == tracker.KindCheckRun || kind == tracker.KindWorkflowRun
}

// Shows reports whether the page has a field's folded row: if the field applies to the trigger, or is set.
func (b *Builder) Shows(field string) bool {
	s := &b.Spec
	if s.Feed {
		return field == "compact" || (field == "args" && !s.Compact)
	}
	hasCard := b.HasCard()
	t := b.Type()
	timed := t.Scheduled() || t.Timed()
	hasActor := !timed && b.Event != EventCustom && ByPeople(s.On.Kinds)
	takesArgs := s.BotID != "" && !b.isChannel(s.BotID) && len(b.inputs()) == 0
	_, args := b.splitPairs()
	if b.ByMember && len(b.inputs()) > 0 { // saving drops them
		args = nil
	}
	launches := s.BotID != "" && s.Launches()
	runs := launches && !b.isChannel(s.BotID)
	mayRepeat := runs && slices.ContainsFunc(s.On.Kinds, followsRun)
	mayWait := runs || s.Waits() || s.Approve
	return map[string]bool{
		"on.actors":         len(s.On.Actors) > 0 || (hasCard && hasActor),
		"wait_for_blockers": t.Allows(ruletype.WaitForBlockers) && hasCard,
		"when":              t.Allows(ruletype.Conditions),
		"missed":            t.Allows(ruletype.Missed),
		"overlap":           t.Allows(ruletype.Overlap),
		"order.trigger":     s.Order == trigger.OrderTrigger || t.Allows(ruletype.TriggerOrder),
		"args":              s.Do == nil && (len(args) > 0 || takesArgs),
		"outsiders":         s.Outsiders != "" || hasCard || t.SelectsCards(),
		"for":               s.For != "" || canLast(b.Event),
		"on_leave":          s.OnLeave != "" || (hasCard && mayWait),
		"order":             s.Order != "" || launches,
		"max_per_card":      s.MaxPerCard != nil || hasCard,
		"rounds":            s.Rounds != 0 || (t.Allows(ruletype.Rounds) && mayRepeat),
		"rank":              s.Rank != 0 || len(s.Consume) > 0 || (s.Do != nil && hasCard),
	}[field]
}

// Args returns what the bot receives, and room for one more text.
func (b *Builder) Args() []arg {
	if !b.Shows("args") {
		return nil
	}
	_, pairs := b.splitPairs()
	return append(pairs, arg{})
}

// bound limits what a form can put into the draft.
func (d *Draft) bound() {
	for _, list := range []*[]string{&d.Consume, &d.If.Columns, &d.Columns, &d.Chosen.Actors} {
		*list = bounded(*list, tracker.LabelMaxBytes)
	}
	for _, inputs := range conditionLists(&d.SubscriptionSpec) {
		*inputs = bounded(*inputs, listMaxBytes)
	}
	d.Whole = d.Whole[:min(len(d.Whole), entriesMax)]
	d.Stored = d.Stored[:min(len(d.Stored), entriesMax)]
	d.Postpone = tracker.Clip(d.Postpone, tracker.LabelMaxBytes)
	d.Turns.Typed = tracker.Clip(d.Turns.Typed, listMaxBytes)
	d.Phrases = slices.DeleteFunc(d.Phrases[:min(len(d.Phrases), phrasesMax+1)], func(p phrase) bool { return p.row() == nil })
	for i := range d.Phrases {
		d.Phrases[i].Typed = tracker.Clip(d.Phrases[i].Typed, listMaxBytes)
	}
}

const (
	// listMaxBytes is more than the longest list that the API accepts, as one text.
	listMaxBytes = 32 << 10
	// entriesMax is more than the entries of any list or expression that the API accepts.
	entriesMax = 1000
)

// asked returns the labels that the trigger asks for, and which a launch can spend.
func asked(s *trigger.SubscriptionSpec) []string {
	return slices.Concat(s.If.LabelsAll, s.If.LabelsAny)
}

func spendOf(s *trigger.SubscriptionSpec) string {
	switch missing := func(l string) bool { return !tracker.ContainsFold(s.Consume, l) }; {
	case len(s.Consume) == 0:
		return ""
	case !slices.ContainsFunc(asked(s), missing):
		return "*"
	case len(s.Consume) == 1:
		return s.Consume[0]
	}
	return "="
}

// Kept returns the fields that the form has no input for: "mode: promote".
func (b *Builder) Kept() (out []string) {
	s := b.Spec
	s.Args = nil
	shown, fields := b.Values(), FieldsOf(s)
	otherwise := []string{"on.kinds", "on.board", "on.schedule", "consume", "disabled", "do", "feed"} // menus and notices show them
	if shown.Has("do." + stepTurns) {
		otherwise = append(otherwise, "do.assign")
	}
	if b.isChosen(stepPostpone) {
		otherwise = append(otherwise, "do.due", "on.zone")
	}
	if b.isChosen(stepClear) {
		otherwise = append(otherwise, "do.remove_labels")
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		control := strings.Replace(name, ".lock_reason", ".lock", 1) // one menu sets both
		if !shown.Has(control) && !slices.Contains(otherwise, name) {
			out = append(out, name+": "+strings.Trim(fields[name], `"`))
		}
	}
	return out
}

// FieldsOf returns the fields of a spec by path, as JSON.
func FieldsOf[S any](s S) map[string]string {
	out := make(map[string]string)
	var walk func(path string, v json.RawMessage)
	walk = func(path string, v json.RawMessage) {
		var fields map[string]json.RawMessage
		if json.Unmarshal(v, &fields) != nil {
			out[path] = string(v)
			return
		}
		for name, field := range fields {
			walk(strings.TrimPrefix(path+"."+name, "."), field)
		}
	}
	text, _ := json.Marshal(s) // a spec has only texts, numbers and lists
	walk("", text)
	return out
}

// name makes a name of the sentence: ship-it-implementer.
func (b *Builder) name() string {
	if b.Draft.CopyOf != "" {
		return strings.TrimRight(b.Draft.CopyOf[:min(len(b.Draft.CopyOf), 55)], "-") + "-copy"
	}
	s := &b.Spec
	about := map[bool]string{true: b.Event, false: "trigger"}[b.Event != "is"]
	if b.Event == eventSweep && b.ByMember {
		about = eventSchedule
	}
	labels := b.named(b.board(), LabelList, first(asked(s)))
	for _, text := range []string{labels, b.columnWord(s.On.To), b.columnWord(s.If.Columns...)} {
		if text != "" {
			about = text
			break
		}
	}
	does := member.ShownName(s.BotID)
	if use := b.NewBot(); use != nil {
		does = use.name
	}
	if s.Do != nil {
		does = strings.Fields(b.steps()[0].words)[0]
	}
	name := tracker.NameFor(about + "-" + does)
	return strings.TrimRight(name[:min(len(name), 60)], "-") // there is room for a number
}

// columnWord returns columns as a part of a name. The ids of a declared board's columns mean nothing to people.
func (b *Builder) columnWord(ids ...string) string {
	words := slices.Clone(ids)
	if names := b.namesOn(b.board()); names.Declared() {
		for i, id := range ids {
			words[i] = names.Column(id)
		}
	}
	return strings.Join(words, "-")
}

// NameFrom suggests the name of a new trigger. template may be nil.
func (b *Builder) NameFrom(template *gallery.Template) string {
	if name := tracker.NameFor(b.Spec.Title); tracker.ValidName(name) && name != "new" { // the editor has that address
		return name
	}
	if template != nil {
		return template.Name
	}
	return b.name()
}
