package ops

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// cardChange is something that a trigger would do to cards. Their number stands between its two parts.
type cardChange struct {
	rank       changeRank
	verb, rest string
}

// changeRank orders changes by how much they matter.
type changeRank int

const (
	rankMove changeRank = iota + 1
	rankLabel
	rankPeople
	rankOther
	rankNothing
)

// changesOfRankMax limits the listed changes of one rank, because an expression may give each card another label.
const changesOfRankMax = 6

// countTime is the default of DryRunParams.CountTime.
const countTime = 5 * time.Second

// playedMin is how many cards are played whatever the time, so that a busy server cuts no small forecast.
const playedMin = 300

var leavesAlone = cardChange{rankNothing, "changes nothing on", ""}

// changeCount counts the first steps that the plan gives to a trigger's matching cards.
type changeCount struct {
	m       *match.Matcher
	bot     *trigger.Bot // or nil
	boards  map[string]*tracker.Board
	planner *editplan.Planner
	hooks   plan.Connections
	counts  map[cardChange]int
	// acting is how many cards would get a change or a launch, and issues how many of those each hook serves, by its id.
	acting int
	issues map[string]int
	states map[stateChange]int
	// undecided is how many of the cards match only if the tracker confirms that (engine.Selected.Undecided).
	undecided int
	// until is the time after which cards are no longer played, and unplayed the number of those cards.
	until    time.Time
	unplayed int
	played   int
	// skipped is how many of the cards a members' sweep leaves out as unchanged.
	skipped int
	// runs is nil unless the runs of a month are wanted.
	runs *runCount
	// names has the display names for the counts.
	names tracker.NameSource
	// called has the names of triggers, and says whether a member reads the forecast.
	called naming.Names
	// zone is the reader's time zone.
	zone *time.Location
	// listMax is how many of the cards Matching lists.
	listMax int
	// err is the first error of add.
	err error
}

func newChangeCount(ctx context.Context, store trigger.Store, m *match.Matcher, boards map[string]*tracker.Board) (*changeCount, error) {
	s := m.Subscription()
	planner, err := writestate.ReadPlanner(ctx, store, s.TenantID, s.On.BoardID, boards)
	if err != nil {
		return nil, err
	}
	bot, err := store.Bots().Get(ctx, s.TenantID, s.BotID)
	if ignoreNotFound(err) != nil {
		return nil, err
	}
	hooks, err := plan.ReadConnections(ctx, store, planner.Hooks, s.On.BoardID)
	names := declared.NamesOf(ctx, store, s.TenantID, boards)
	return &changeCount{
		m: m, bot: bot, boards: boards, planner: planner, hooks: hooks, until: time.Now().Add(countTime), listMax: matchingMax, zone: time.UTC,
		names: names, called: naming.New(naming.InStore(ctx, store, s.TenantID), names, isMemberView(store)),
		counts: make(map[cardChange]int), issues: make(map[string]int), states: make(map[stateChange]int),
	}, err
}

// add counts a card, and reports whether the trigger's action would leave it as it is.
func (t *changeCount) add(ctx context.Context, c *dueCard) (unchanged bool) {
	if c.Undecided {
		t.undecided++
	}
	if c.Skipped {
		t.skipped++
	}
	var changes []cardChange
	var step *plan.FirstStep
	defer func() { t.runs.addCard(ctx, c.Firing, step != nil) }()
	switch s := t.m.Subscription(); {
	case c.Err != nil:
		changes = []cardChange{{rankNothing, "can't be evaluated for", " more"}}
	case s.Type() == ruletype.Digest && t.called.ForMembers():
		changes = []cardChange{{rankOther, "lists", " in one message"}}
	case s.Type() == ruletype.Digest:
		changes = []cardChange{{rankOther, "lists", " in one launch of " + tracker.NameOf(s.BotID)}}
	case s.Feed:
		changes = []cardChange{t.launches(tracker.NameOf(s.BotID))}
	case t.err != nil || (t.played >= playedMin && time.Now().After(t.until)):
		t.unplayed++
		return false
	default:
		t.played++
		if step, t.err = c.Play(ctx); t.err != nil {
			return false
		}
		changes = t.changesOf(c, step)
	}
	for _, d := range changes {
		t.counts[d]++
	}
	if changes[0].rank != rankNothing {
		t.acting++
		if hook := editplan.HookOf(t.planner.Hooks, c.Card.Snapshot()); hook != nil {
			t.issues[hook.ID]++
		}
	}
	return changes[0] == leavesAlone
}

// changesOf words a card's first step. It returns at least one change.
func (t *changeCount) changesOf(c *dueCard, step *plan.FirstStep) []cardChange {
	switch hold := trigger.Reason(step.Hold); {
	case step.Outcome == trigger.OutcomeOutsiderIgnored:
		c.outsiders = trigger.OutsidersIgnore
		return []cardChange{{rankNothing, "ignores", " because of an outsider"}}
	case hold == trigger.ReasonOutsider || hold == trigger.ReasonOutsiderEdit:
		c.outsiders = trigger.OutsidersHold
		return []cardChange{{rankNothing, "holds", " because of an outsider"}}
	case hold != "" && t.called.ForMembers():
		return []cardChange{{rankNothing, "keeps", " waiting"}}
	case hold != "":
		return []cardChange{{rankNothing, "holds", " (" + strings.ReplaceAll(step.Hold, "_", " ") + ")"}}
	case step.Answered:
		return []cardChange{{rankNothing, "spares", " because of an answer"}}
	case step.Error != "":
		return []cardChange{{rankNothing, "fails for", ""}}
	case step.Promote != "":
		return []cardChange{{rankOther, "promotes", " to " + t.called.BotMention(step.Promote)}}
	case step.Launch != "":
		return []cardChange{t.launches(step.Launch)}
	case step.Text == "" && c.Undecided:
		return []cardChange{{rankOther, "may act on", ""}}
	case step.Text == "" || t.m.Subscription().Do == nil:
		return []cardChange{leavesAlone}
	}
	t.countState(c.Card, &step.CardStep)
	done := *t.m.Subscription().Do
	if !step.Comment {
		done.Comment = ""
	}
	if changes := changesBy(&done, c.Card, step.After, display.On(t.names, c.Card.BoardID)); len(changes) > 0 {
		return changes
	}
	return []cardChange{leavesAlone}
}

// launches words the launches of a bot. A member has just read the bot in the trigger's sentence.
func (t *changeCount) launches(bot string) cardChange {
	if t.called.ForMembers() {
		return cardChange{rankOther, "fires for", ""}
	}
	return cardChange{rankOther, "launches " + bot + " for", ""}
}

// triedDo is what a trigger's `do` would do to one card.
type triedDo struct {
	// action is evaluated, and has a move in place of status labels.
	action  *trigger.CardAction
	changes []cardChange
	// skips says what the card's board does not accept, or is "".
	skips string
}

// tryDo plans the trigger's `do` for the card, in the preview of an event.
func tryDo(planner *editplan.Planner, declared editplan.Declared, m *match.Matcher, row *trigger.Effect, card *tracker.Card) (*triedDo, error) {
	s := m.Subscription()
	board := planner.Boards[card.BoardID]
	row.Event.CurrentBoard = board
	action, allowed, err := declared.EvaluateDo(m, row, card)
	if err != nil {
		return nil, err
	}
	if action.Create != nil {
		if err := editplan.CheckCreation(planner.Boards[cmp.Or(action.Create.BoardID, s.On.BoardID)]); err != nil {
			return nil, err
		}
	}
	result, err := planner.Plan(card.Clone(), allowed.CardAction, s.On.Cards)
	if err != nil {
		return nil, err
	}
	effective := *allowed.CardAction
	effective.Move = result.Edit.Column
	effective.AddLabels = result.Edit.AddLabels
	// Of a group's other labels, only those on the card are worth naming.
	effective.RemoveLabels = slices.DeleteFunc(slices.Clone(result.Edit.RemoveLabels), func(label string) bool {
		return !card.HasLabel(label) && !slices.Contains(action.RemoveLabels, label)
	})
	return &triedDo{&effective, changesBy(&effective, card, result.After, display.On(row.Event.Names, card.BoardID)), wording.Skips(allowed.Skipped, allowed.Undeclared)}, nil
}

// changesBy words the changes that an action has made to a card.
func changesBy(action *trigger.CardAction, card, after *tracker.Card, names display.Names) (changes []cardChange) {
	differences := history.Differences(card.Snapshot(), after.Snapshot())
	for _, f := range actionfield.Of(action) {
		if f.Sets == "" && len(f.Values()) > 0 {
			changes = append(changes, changeBy(f, "", names))
		}
		for _, d := range differences {
			if f.Makes(d.Key, d.Is) {
				changes = append(changes, changeBy(f, cmp.Or(d.Is, d.Was), names))
			}
		}
	}
	if action.Create != nil {
		changes = append(changes, cardChange{rankOther, "creates a card for", ""})
	}
	return changes
}

// changeBy words the change that a field of an action makes with a value.
func changeBy(f actionfield.Field, value string, names display.Names) cardChange {
	switch f.Sets {
	case history.Column:
		value = names.Column(value)
	case history.Label:
		value = names.Label(value)
	case history.Assignee:
		value = names.Person(value)
	}
	ranks := map[string]changeRank{history.Column: rankMove, history.Label: rankLabel, history.Assignee: rankPeople}
	verb, rest, _ := strings.Cut(f.Forecast, " #")
	return cardChange{cmp.Or(ranks[f.Sets], rankOther), strings.Replace(verb, "$", value, 1), strings.Replace(rest, "$", value, 1)}
}

// String lists the changes: "moves 100 to Done, comments on 100".
func (t *changeCount) String() string {
	changes := slices.SortedFunc(maps.Keys(t.counts), func(a, b cardChange) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), t.counts[b]-t.counts[a], cmp.Compare(a.verb, b.verb), cmp.Compare(a.rest, b.rest))
	})
	var parts []string
	listed := make(map[changeRank]int)
	for _, d := range changes {
		if listed[d.rank]++; listed[d.rank] <= changesOfRankMax {
			parts = append(parts, fmt.Sprintf("%s %d%s", d.verb, t.counts[d], d.rest))
		}
	}
	if len(parts) < len(changes) {
		parts = append(parts, "and more")
	}
	return strings.Join(parts, ", ")
}
