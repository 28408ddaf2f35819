package editor

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http" //nolint:depguard // only for a status code
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Draft has everything that the visitor has entered, also what the chosen event, board or bot has no
// use for. So going back in a menu brings it back. The form carries the draft from request to request,
// and the page shows and saves only the part that applies (Builder.apply).
type Draft struct {
	// On, If.Columns, When, BotID and Consume stay as the trigger was opened.
	trigger.SubscriptionSpec
	// Opened is the start of the sentence that the trigger was opened with.
	Opened string `json:"opened"`
	// Event is the start of the sentence: one of starts, or eventOther.
	Event string `json:"event"`
	// Bot is the choice in the menu "What it does": a bot, or see noBot and newBot.
	Bot string `json:"chosen_bot"`
	// Steps are the fields of `do` that have a line, besides the one in Bot.
	Steps []string `json:"steps"`
	// Chosen and Columns have the choices for all events. Chosen.Kinds are custom kinds.
	Chosen  trigger.EventFilter `json:"chosen"`
	Columns []string            `json:"columns"`
	// CardlessBoard is the board for events that need no card, which a board would exclude.
	CardlessBoard string `json:"cardless_board"`
	Times
	// Phrases and Code replace When once they give another expression than Written, which they gave at first.
	Phrases []phrase `json:"phrases"`
	Code    string   `json:"code"`
	Written string   `json:"written"`
	// Turns replaces an entry of Do.Assign.
	Turns turns `json:"turns"`
	// Whole has the entries of the opened trigger's lists that contain a comma. An input does not split them.
	Whole []string `json:"whole"`
	// Spend says which labels a launch consumes: none if empty, "*" for all that the trigger
	// requires, "=" for those of Consume, or one label.
	Spend string `json:"spend"`
	// NewRounds replaces Rounds if the visitor chooses an event that the bot's own commits cause.
	NewRounds int `json:"new_rounds"`
	// Pairs replace Args, and keep the order in which they were typed.
	Pairs []arg `json:"pairs"`
	// Timed says that the sentence shows `for`. It is fixed, so that the input does not move.
	Timed bool `json:"timed"`
	// Idles says likewise that the sentence shows `idle`.
	Idles bool `json:"idles"`
	// IdleAdded says that the visitor has added that line to a schedule over cards.
	IdleAdded bool `json:"idle_added"`
	// Zoned says that the time zone is decided, so that the visitor's own does not replace it.
	Zoned bool `json:"zoned"`
	// OwnZone says that the stored trigger or the visitor has chosen the zone, so that the board's does not replace it.
	OwnZone bool `json:"own_zone,omitempty"`
	// HadLocalTime says that the trigger began with a date or a weekday in its own zone, which therefore stays.
	HadLocalTime bool `json:"had_local_time,omitempty"`
	// Home is the board that the draft's columns belong to. It stays while the sentence has no board.
	Home string `json:"home"`
	// BoardOffered says that the draft has been shown with a board, so that an empty one is a choice.
	BoardOffered bool `json:"board_offered"`
	// Shortcut is set if the visitor has chosen the start through one.
	Shortcut takenShortcut `json:"shortcut"`
	// Postpone replaces Do.Due. It has the days as they were typed.
	Postpone string `json:"postpone"`
	// OpenSuggested says that the editor has added the line "it is open", which the visitor may have removed since.
	OpenSuggested bool `json:"open_suggested"`
	// Stored has the people, labels and due dates of the stored trigger that the draft began with.
	Stored []string `json:"stored"`
	// CopyOf is the trigger that a new one duplicates.
	CopyOf string `json:"copy_of"`

	// resolve is Builder.resolve, or nil.
	resolve func(list string, entries []string) []string
}

// arg is a text that the bot receives.
type arg struct{ Name, Value string }

// What the editor fills in when the visitor chooses an event that needs it.
const (
	defaultSchedule = "0 9 * * 1-5"
	suggestedRounds = 3
)

// DraftFrom begins to edit a trigger.
func DraftFrom(s trigger.SubscriptionSpec) Draft {
	d := Draft{SubscriptionSpec: s, Event: EventOf(&s), Bot: s.BotID, Chosen: s.On, Spend: spendOf(&s), Timed: s.Type() == ruletype.Timer}
	d.Opened = d.Event
	d.Home = s.On.BoardID
	if s.Do != nil {
		own := map[string]bool{stepTurns: d.openTurns(), stepPostpone: d.openPostpone(), stepClear: d.openClear()}
		steps := stepsOf(d.Do, own)
		d.Bot = noBot + first(steps)
		for _, step := range steps {
			d.addStep(step)
		}
	}
	d.Idles = s.Idle != ""
	d.Zoned = s.Type().Scheduled() || s.SetsDue()
	d.OwnZone = d.Zoned
	d.HadLocalTime = s.ReadsLocalTime()
	if d.Event != EventCustom {
		d.Chosen.Kinds = nil
	}
	if cardless(d.Event) {
		d.CardlessBoard = s.On.BoardID
	}
	if d.namesTarget() {
		d.Columns = filled([]string{cmp.Or(s.On.To, s.On.From)})
	} else {
		d.Columns = s.If.Columns
		d.Chosen.To = cmp.Or(first(d.Columns), s.On.To)
	}
	d.NewRounds = cmp.Or(s.Rounds, suggestedRounds)
	d.Chosen.Command = cmp.Or(s.On.Command, "fix")
	d.Chosen.Schedule = cmp.Or(s.On.Schedule, defaultSchedule)
	d.Times = timesOf(d.Chosen.Schedule)
	for _, list := range conditionLists(&s) {
		d.keepWhole(*list)
	}
	slices.Sort(d.Whole)
	d.openWhen()
	for _, name := range slices.Sorted(maps.Keys(s.Args)) {
		d.Pairs = append(d.Pairs, arg{name, s.Args[name]})
	}
	d.Args = nil
	return d
}

// namesTarget reports whether the sentence's column is on.to. A schedule's is, if it was written so.
func (d *Draft) namesTarget() bool {
	writtenSo := d.Event == eventSweep && d.Opened == eventSweep && d.On.To != ""
	return hasTarget(d.Event) || writtenSo
}

// board returns the choice of a board that goes with the event.
func (d *Draft) board() *string {
	if cardless(d.Event) {
		return &d.CardlessBoard
	}
	return &d.Chosen.BoardID
}

// rounds returns the number of rounds that goes with the event.
func (d *Draft) rounds() *int {
	kinds := kindsOfStart(d.Event)
	if d.Event != d.Opened && (slices.Contains(kinds, tracker.KindChecksFailed) || slices.Contains(kinds, tracker.KindConflicted)) {
		return &d.NewRounds
	}
	return &d.Rounds
}

// schedule returns the schedule. If the time can't be read, that is the one that the draft began with.
func (d *Draft) schedule() (schedule string, ok bool) {
	if d.Days == otherTimes {
		return d.Chosen.Schedule, true
	}
	written := timesOf(d.Chosen.Schedule)
	before, _ := written.schedule()
	if schedule, ok = d.Times.schedule(); !ok || schedule == before {
		return d.Chosen.Schedule, ok // as it was written
	}
	return schedule, true
}

// apply sets Spec to the part of the draft that applies to its event, board and bot.
func (b *Builder) apply() {
	b.pinBoard()
	d, s := &b.Draft, &b.Spec
	*s = d.SubscriptionSpec
	b.Event = d.Event
	if s.Feed = d.Event == eventFeed; s.Feed {
		b.applyFeed()
		return
	}
	s.Compact = false
	for _, list := range conditionLists(s) {
		*list = d.entries(*list)
	}
	d.resolve = b.resolve
	b.offerZone()
	b.resolveAll(conditionNames(s))
	s.When = d.when()
	b.applyEvent()
	b.resolveAll(actorNames(&s.On))
	b.applyCards()
	b.applyType()
	b.applyBot()
	b.applyInputs()
	b.applyActions()
	b.resolveAll(actionNames(s))
	b.applyTurns()
	b.applyPostpone()
	b.applyClear()
	b.applyBoard()
	b.applyOutsiders()
	s.On.Zone = ""
	if b.Scheduled() || s.SetsDue() {
		s.On.Zone = d.Chosen.Zone
	}
	b.applyZone()
	if s.On.Zone == "" && s.ReadsLocalTime() {
		s.On.Zone = b.localZone()
	}
	switch {
	case !b.mayConsume():
	case d.Spend == "=", d.Spend == "*" && spendOf(s) == "*": // as it was written
	case d.Spend == "*":
		s.Consume = asked(s)
	default:
		s.Consume = []string{d.Spend}
	}
	s.Consume = only(s.Consume, tracker.InFold(asked(s)))
}

func (b *Builder) applyEvent() {
	d, s := &b.Draft, &b.Spec
	opened := d.Event == d.Opened
	if !opened { // what the sentence can't show belongs to the event that it came with
		s.On = trigger.EventFilter{Kinds: kindsOfStart(d.Event)}
		s.If.Columns = nil
	}
	s.On.BoardID = *d.board()
	if s.Mode != trigger.ModePromote {
		s.Rounds = *d.rounds()
	}
	s.On.Actors = d.Chosen.Actors
	if !opened && (b.ByClock() || !ByPeople(s.On.Kinds)) {
		s.On.Actors = nil
	}
	if !opened && !canLast(d.Event) {
		s.For = ""
	}
	if !b.showsIdle() {
		s.Idle = ""
	}
	s.Digest = d.Digest && d.Event == eventSweep && !d.acts()
	switch d.Event {
	case eventLabeled:
		s.On.Kinds = labelKinds(s)
	case eventProblem:
		s.On.BoardID = ""
		s.If = trigger.Conditions{}
		if !opened {
			withoutCard(s, opened)
			s.When = d.when()
			s.MaxPerMinute = nil
		}
	case eventSweep:
		s.On.Schedule, _ = d.schedule()
	case eventSchedule:
		s.On = trigger.EventFilter{}
		s.On.Schedule, _ = d.schedule()
		withoutCard(s, opened)
		return
	case eventCommand:
		s.On.Command = d.Chosen.Command
	case EventCustom:
		s.On.Kinds = d.Chosen.Kinds
	case eventMoves:
		s.On.From = d.Chosen.From
	}
	if d.namesTarget() {
		s.On.To = d.Chosen.To
	} else if opened || aboutCards(d.Event) {
		s.If.Columns = filled(d.Columns)
	}
	switch { // without kinds, the columns alone say which event it is
	case len(s.On.Kinds) > 0:
	case d.Event == eventEnters && s.On.To == "":
		s.On.Kinds = entering
	case d.Event == eventMoves && s.On.From == "":
		s.On.Kinds = kindsOfStart(eventMoves)
	}
}

// applyType removes the options that the trigger's type does not allow, and for which the page has no input.
func (b *Builder) applyType() {
	s := &b.Spec
	t := b.Type()
	if !t.Allows(ruletype.WaitForBlockers) {
		s.WaitForBlockers = false
	}
	if !t.Allows(ruletype.Rounds) {
		s.Rounds = 0
	}
	if !t.Allows(ruletype.Missed) {
		s.Missed = ""
	}
	if !t.Allows(ruletype.Overlap) {
		s.Overlap = ""
	}
	if !t.Allows(ruletype.Promote) {
		s.Mode = ""
		s.ToColumn = ""
	}
}

// labelKinds returns the kinds for "a label is added". They cover a card that is created with the label. If the
// trigger names no label, that would be every new card.
func labelKinds(s *trigger.SubscriptionSpec) []tracker.Kind {
	switch {
	case len(asked(s)) == 0:
		return kindsOfStart(eventLabeled)
	case slices.Contains(s.On.Kinds, tracker.KindCreated):
		return s.On.Kinds // as they were written
	}
	return labeling
}

// showsIdle reports whether the sentence has a line for `idle`.
func (b *Builder) showsIdle() bool {
	d := &b.Draft
	if d.Event == eventSweep {
		return d.Idles || d.IdleAdded
	}
	return d.Event == eventIdle || (d.Idles && d.Event == d.Opened)
}

// withoutCard removes what a schedule can't have. A trigger that was opened as a schedule keeps what is
// merely of no use to it.
func withoutCard(s *trigger.SubscriptionSpec, opened bool) {
	s.If = trigger.Conditions{}
	s.When = ""
	s.For = ""
	s.WaitForBlockers = false
	s.Mode = ""
	s.ToColumn = ""
	s.Rounds = 0
	if !opened || s.OnLeave != trigger.LeaveKeep {
		s.OnLeave = ""
	}
	if !opened {
		s.Outsiders = ""
		s.Rank = 0
		s.MaxPerCard = nil
	}
}

func (b *Builder) applyBot() {
	s := &b.Spec
	if !b.Draft.acts() {
		s.BotID = b.Draft.Bot
		if b.Lacking() != nil {
			s.BotID = ""
		}
		s.Do = nil
		s.Args = argsOf(b.Draft.Pairs)
		return
	}
	s.BotID = ""
	s.Then = trigger.Then{}
	s.Vars = nil
	s.Mode = ""
	s.ToColumn = ""
	s.Rounds = 0
	if s.OnLeave == trigger.LeaveStop {
		s.OnLeave = ""
	}
}

// argsOf returns the pairs that are not blank.
func argsOf(pairs []arg) (args map[string]string) {
	for _, pair := range pairs {
		if pair == (arg{}) {
			continue
		}
		if args == nil {
			args = make(map[string]string)
		}
		args[pair.Name] = pair.Value
	}
	return args
}

// applyBoard sets the board of the trigger's columns and new cards if there is only one to choose.
func (b *Builder) applyBoard() {
	s := &b.Spec
	if s.On.BoardID != "" || len(b.Boards) != 1 {
		return
	}
	newlyIdle := b.Event == eventIdle && b.Draft.Opened != eventIdle
	needed := b.Event == eventSweep || newlyIdle || len(s.If.Columns) > 0 || s.On.From+s.On.To+s.ToColumn != ""
	for _, a := range s.Actions() {
		needed = needed || (a.Move != "" && !match.HasExpression(a.Move))
	}
	if needed {
		s.On.BoardID = b.Boards[0].Name
		return
	}
	for _, a := range s.Actions() {
		if a.Create != nil {
			a.Create.BoardID = cmp.Or(a.Create.BoardID, b.Boards[0].Name)
		}
	}
}

// only returns a new list with the entries to keep, or nil.
func only(list []string, keep func(string) bool) (out []string) {
	for _, entry := range list {
		if keep(entry) {
			out = append(out, entry)
		}
	}
	return out
}

// filled returns the entries that are not blank.
func filled(list []string) []string {
	return only(list, func(entry string) bool { return strings.TrimSpace(entry) != "" })
}

func first(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return list[0]
}

// BaseOf returns the draft that a form was made from. It is a part of the form, so that nobody's
// later change gets into this edit.
func BaseOf(form url.Values) (d Draft, err error) {
	base := form.Get("base")
	if base == "" {
		return DraftFrom(trigger.SubscriptionSpec{}), nil
	}
	if json.Unmarshal([]byte(base), &d) != nil || d.Event == "" {
		return d, &client.Error{Status: http.StatusBadRequest, Problem: true, Detail: "the form is invalid: reload the page"}
	}
	d.Opened = cmp.Or(d.Opened, EventOf(&d.SubscriptionSpec)) // a form of an earlier version lacks it
	d.Home = cmp.Or(d.Home, d.Chosen.BoardID)
	if d.Bot == noBot && d.Do != nil {
		d.Steps = stepsOf(d.Do, nil)
	}
	if d.When != "" && d.Written == "" { // such a form also lacks the phrases
		d.Code = d.When
		d.Written = d.When
	}
	d.MonthDay = cmp.Or(d.MonthDay, "1")
	d.Weekday = cmp.Or(d.Weekday, "1")
	return d, nil
}
