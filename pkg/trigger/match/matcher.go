package match

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Matcher is a compiled subscription. Safe for concurrent use.
type Matcher struct {
	sub     *trigger.Subscription
	onEvent bool
	// onActivity is set if Kinds has card.activity.
	onActivity bool
	// needsCard is set if the subscription asks something of a card, or changes it. An event
	// without a card does not fire it.
	needsCard bool
	// cards is the subscription's CardsSeen.
	cards trigger.Cards
	// Kinds lists the accepted kinds (KindsOf). If empty, all are accepted.
	Kinds []tracker.Kind
	// The conditions' texts, after tracker.Fold.
	actors, labelsAll, labelsAny, labelsNone, assignees []string
	when                                                *expression
	// boards is set by WithBoards.
	boards map[string]*tracker.Board
	// files is set by WithFiles.
	files *tracker.PullFiles
	// broken is the error if this version can't compile the stored `when`.
	broken error
	// args compiles the args when they are first needed. Only a launch needs them.
	args, vars func() (map[string]template, error)
	// actions compiles the texts of the actions likewise.
	actions func() (map[string]template, error)
}

// New compiles a subscription. The error is a *tracker.FieldError. Don't change the
// subscription afterwards.
func New(s *trigger.Subscription) (*Matcher, error) {
	m := Stored(s)
	if m.broken != nil {
		return nil, m.broken
	}
	return m, nil
}

// Broken returns the error if this version can't compile the subscription's `when`.
func (m *Matcher) Broken() error { return m.broken }

// Stored compiles a subscription that was validated when it was saved. If this version
// can't compile its `when`, Match returns the error for each event that gets that far.
func Stored(s *trigger.Subscription) *Matcher {
	m := &Matcher{
		sub: s, onEvent: FiresOnEvent(s), Kinds: KindsOf(s), actors: foldPeople(s.On.Actors),
		labelsAll: foldAll(s.If.LabelsAll), labelsAny: foldAll(s.If.LabelsAny), labelsNone: foldAll(s.If.LabelsNone),
		assignees: foldPeople(s.If.Assignees),
		args: sync.OnceValues(restrictedFor(s, func() (map[string]template, error) {
			return firstFault(compileArgs("args", s.Args, s.On.Zone, s.Digest))
		})),
		vars:    sync.OnceValues(restrictedFor(s, func() (map[string]template, error) { return firstFault(compileArgs("vars", s.Vars, s.On.Zone, false)) })),
		actions: sync.OnceValues(restrictedFor(s, func() (map[string]template, error) { return firstFault(compileActions(s)) })),
	}
	m.cards = s.CardsSeen()
	m.onActivity = slices.Contains(m.Kinds, tracker.KindActivity)
	if s.When != "" {
		m.when, m.broken = compileWhen(s.When, s.On.Zone, m.onEvent)
	}
	if s.ByMember {
		m.when.restrict()
	}
	testsCard := !noConditions(&s.If) || s.On.Cards != "" || (m.when != nil && m.when.card)
	changesCard := s.Mode == trigger.ModePromote || s.EditsCard()
	m.needsCard = !m.onEvent || testsCard || changesCard || s.Feed
	return m
}

func firstFault(templates map[string]template, found []tracker.FieldError) (map[string]template, error) {
	if len(found) > 0 {
		return nil, &found[0]
	}
	return templates, nil
}

// Subscription returns the subscription that was compiled.
func (m *Matcher) Subscription() *trigger.Subscription { return m.sub }

// Match reports whether the event fires the subscription (docs/reference/triggers-yaml.md). An
// error says that the evaluation failed, so that the answer is unknown.
func (m *Matcher) Match(e *trigger.Event) (bool, error) { return m.Fires(NewFacts(e)) }

// Fires is Match for an event that several matchers are asked about. It evaluates
// `when` last, because that is slow.
func (m *Matcher) Fires(f *Facts) (bool, error) {
	seen := m.Seen(f)
	fires, err := m.fires(seen)
	if seen != f && seen.Whens > 0 {
		f.Whens++
	}
	return fires, err
}

func (m *Matcher) fires(f *Facts) (bool, error) {
	e := f.e
	if e.Kind == trigger.KindTimerStarted && e.Fires == m.sub.ID {
		return m.startsTimer(e)
	}
	if e.Fires != "" {
		return e.Fires == m.sub.ID, nil
	}
	if m.sub.Feed {
		return firesFeed(e), nil
	}
	if e.Source == trigger.SourceVoid || !m.acceptsCard(e) || !m.accepts(f) {
		return false, nil
	}
	if m.onEvent {
		if !m.holds(&f.after) || !m.changedNamed(f) || !m.heldBeforeActivity(f) {
			return false, nil
		}
		return m.whenHolds(f, &f.after)
	}
	if !m.holds(&f.after) {
		return false, nil
	}
	startsTimers := m.sub.Timed() && e.IsReturn() // the card had none while it was away
	was := e.Before != nil && !startsTimers && m.holds(&f.before)
	if m.sub.When == "" {
		return !was, nil
	}
	if is, err := m.whenHolds(f, &f.after); err != nil || !is {
		return false, err
	}
	if !was {
		return true, nil
	}
	was, err := m.whenHolds(f, &f.before)
	return err == nil && !was, err
}

// HoldsFor reports whether the conditions hold for the event's card as it is now.
func (m *Matcher) HoldsFor(e *trigger.Event, now *tracker.Snapshot) (bool, error) {
	card := &cardFacts{s: now}
	if !m.holds(card) {
		return false, nil
	}
	return m.whenHolds(m.Seen(NewFacts(e)), card)
}

// StillHolds reports whether the conditions hold for a row's card as it is now (W6, conditions),
// and returns the snapshot that it checked. Labels that were consumed for the row's event still
// count as being on the card; those consumed for other events don't.
func (m *Matcher) StillHolds(row *trigger.Effect, card *tracker.Card) (bool, *tracker.Snapshot, error) {
	now := card.Snapshot()
	if then := row.Event.After; then != nil {
		for _, label := range then.Labels {
			used := card.Labeling(label, then.LabelRev(label)).UsedBy != "" || row.ConsumeMarked && tracker.ContainsFold(row.Consume, label)
			if used && !now.HasLabel(label) {
				now.Labels = append(now.Labels, label)
			}
		}
	}
	event := row.Event
	if m.needsBody() {
		event.Body = card.BodyForEvent()
	}
	holds, err := m.WithFiles(card).HoldsFor(&event, now)
	return holds, now, err
}

// AboutCards reports whether the subscription fires for cards. A launch of it then needs one.
func (m *Matcher) AboutCards() bool {
	return m.needsCard || slices.ContainsFunc(m.Kinds, trigger.HasCard)
}

// acceptsCard reports whether the event shows its card, or has none and needs none.
func (m *Matcher) acceptsCard(e *trigger.Event) bool {
	return e.After != nil || e.CardID == "" && !m.needsCard
}

// accepts reports whether the event passes the event filters.
func (m *Matcher) accepts(f *Facts) bool {
	if !m.acceptsDormant(f.e) || !m.acceptsNotPlanned(f.e) {
		return false
	}
	return m.acceptsKind(f.e) && m.acceptsFrom(f.e) && m.acceptsTo(f.e) && m.acceptsBoard(f.e) &&
		m.acceptsSource(f.e) && m.acceptsCommand(f) && m.acceptsActor(f) && m.acceptsUndo(f.e) && m.acceptsOwnPull(f.e) && m.acceptsMinor(f.e)
}

func (m *Matcher) acceptsCommand(f *Facts) bool {
	return m.sub.On.Command == "" || f.command().Name == tracker.CommandName(m.sub.On.Command)
}

// acceptsKind accepts events that change no card only if the subscription names their kind. It
// accepts no imported card, since nothing has happened to that.
func (m *Matcher) acceptsKind(e *trigger.Event) bool {
	if len(m.Kinds) == 0 && m.sub.Timed() {
		return e.Source == trigger.SourceBoard && e.Kind != tracker.KindDeleted
	}
	if len(m.Kinds) == 0 {
		plain := e.Notice == nil && e.Source != trigger.SourceExternal && !trigger.InfoOf(e.Kind).OptIn
		return plain || e.ChangesOpenPulls() || noticeChangesPull(e)
	}
	return slices.Contains(m.Kinds, e.Kind)
}

func (m *Matcher) acceptsTo(e *trigger.Event) bool {
	return m.sub.On.To == "" || m.sub.On.To == m.entered(e)
}

func (m *Matcher) acceptsSource(e *trigger.Event) bool {
	return len(m.sub.On.Sources) == 0 || slices.Contains(m.sub.On.Sources, e.Source)
}

// acceptsActor accepts a bot's change of a card only if the subscription names the bot.
func (m *Matcher) acceptsActor(f *Facts) bool {
	if m.wantsPerson(f.e) {
		return f.e.Actor.Kind == tracker.ActorHuman
	}
	if len(m.actors) == 0 {
		return !byBot(f.e) || m.sub.Timed() || f.e.Kind == tracker.KindActivity
	}
	if slices.Contains(m.actors, f.foldedActor()) {
		return true
	}
	if f.e.FromApplication() && f.e.Actor.Kind == tracker.ActorBot { // a change names a bot, and on.actors has its id
		return slices.ContainsFunc(m.actors, func(id string) bool { return tracker.NameOf(id) == f.foldedActor() })
	}
	// A caller of the API has an id such as "token:admin", and is shown as "admin".
	_, name, ok := strings.Cut(f.foldedActor(), ":")
	return ok && f.e.Actor.Kind == tracker.ActorHuman && tracker.NameOf(name) == name && slices.Contains(m.actors, name)
}

// wantsPerson reports whether the event is a comment that fires the subscription only if a person wrote it.
func (m *Matcher) wantsPerson(e *trigger.Event) bool {
	testsActor := len(m.actors) > 0 || (m.when != nil && m.when.actor)
	hasCommand := m.sub.On.Command != "" || (m.when != nil && m.when.command)
	return m.onEvent && e.Kind == tracker.KindCommented && !testsActor && !hasCommand
}

// foldPeople returns the folded logins of people, each also as a mention. Earlier versions
// stored "@mona" as it was typed, in subscriptions and on cards.
func foldPeople(people []string) (out []string) {
	for _, login := range foldAll(tracker.ParsePeople(people)) {
		out = append(out, login, "@"+login)
	}
	return append(out, foldAll(people)...)
}

// byBot reports whether a bot changed the card. Other sources are always machines, and
// don't count.
func byBot(e *trigger.Event) bool {
	if e.Kind == tracker.KindLinksChanged && e.ChangesOpenPulls() { // a run's report counts like the forge's
		return false
	}
	return e.Source == trigger.SourceBoard && e.Notice == nil && e.Actor.Kind == tracker.ActorBot
}

// holds reports whether all conditions except `when` hold.
func (m *Matcher) holds(c *cardFacts) bool {
	if !m.holdsAwake(c.s) {
		return false
	}
	inScope := m.holdsCards(c.s) && m.holdsPlace(c.s) && m.holdsColumns(c)
	return inScope && m.holdsAll(c) && m.holdsNone(c) && m.holdsAny(c) && m.holdsAssignees(c)
}

func (m *Matcher) holdsColumns(c *cardFacts) bool {
	return len(m.sub.If.Columns) == 0 || (m.isOwnBoard(c.s.BoardID) && slices.Contains(m.sub.If.Columns, c.s.ColumnID))
}

func (m *Matcher) holdsAll(c *cardFacts) bool {
	for _, l := range m.labelsAll {
		if !slices.Contains(c.foldedLabels(), l) {
			return false
		}
	}
	return true
}

func (m *Matcher) holdsNone(c *cardFacts) bool {
	return len(m.labelsNone) == 0 || !haveCommon(m.labelsNone, c.foldedLabels())
}

func (m *Matcher) holdsAny(c *cardFacts) bool {
	return len(m.labelsAny) == 0 || haveCommon(m.labelsAny, c.foldedLabels())
}

func (m *Matcher) holdsAssignees(c *cardFacts) bool {
	return len(m.assignees) == 0 || haveCommon(m.assignees, c.foldedAssignees())
}

// haveCommon reports whether the lists have a common entry.
func haveCommon(a, b []string) bool {
	for _, s := range a {
		if slices.Contains(b, s) {
			return true
		}
	}
	return false
}

// whenHolds evaluates `when` on the card before or after the event. It is true if the
// subscription has none, and false if it needs data that the event lacks.
func (m *Matcher) whenHolds(f *Facts, card *cardFacts) (bool, error) {
	switch {
	case m.sub.When == "":
		return true, nil
	case m.broken != nil:
		return false, m.broken
	case m.whyUnknown(f.e, card.s) != "":
		return false, nil
	}
	f.Whens++
	card.files = m.filesOf(f.e)
	card.finished = m.when.finished && m.isFinished(card.s)
	held, err := m.when.holds(f, card)
	if errors.As(err, new(noDataError)) {
		return false, nil
	}
	if err != nil && m.needsFiles() && card.files.TooMany {
		return false, ErrTooManyFiles
	}
	return held, err
}

// FiresOnEvent reports whether every accepted event fires the subscription while the
// conditions hold. Otherwise only an event with which they become true does
// (docs/reference/triggers-yaml.md).
func FiresOnEvent(s *trigger.Subscription) bool { return !s.Type().OnEdge() }

// KindsOf returns the kinds that the subscription accepts, each once; none if it accepts
// all. If it names a column but no kind, it accepts cards that are created or moved.
func KindsOf(s *trigger.Subscription) []tracker.Kind {
	switch t := s.Type(); {
	case t.Scheduled():
		return []tracker.Kind{trigger.KindScheduleDue}
	case t == ruletype.Command:
		return []tracker.Kind{tracker.KindCommented}
	case t == ruletype.Event && len(s.On.Kinds) == 0:
		return []tracker.Kind{tracker.KindMoved, tracker.KindCreated}
	}
	var kinds []tracker.Kind
	for _, k := range s.On.Kinds {
		if !slices.Contains(kinds, k) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}
