package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// namesMax is how many triggers a sentence names.
	namesMax = 5
	// oldWarningMark follows a closing with CardStep.OldWarning, and begins its note.
	oldWarningMark = "*"
)

// phrases collects the parts of a sentence.
type phrases []string

func (p *phrases) addIf(applies bool, text string) {
	if applies {
		*p = append(*p, text)
	}
}

func (p *phrases) addEach(prefix string, values ...string) {
	for _, value := range values {
		p.addIf(value != "", prefix+value)
	}
}

// changes words what the step changes on its card.
func (s *CardStep) changes() (parts phrases) {
	mark := ""
	if s.OldWarning {
		mark = oldWarningMark
	}
	parts.addEach("+", s.AddLabels...)
	parts.addEach("-", s.RemoveLabels...)
	parts.addEach("assigns ", s.Assign...)
	parts.addEach("unassigns ", s.Unassign...)
	parts.addIf(s.Due == noDue, "clears the due date")
	parts.addIf(s.Due != noDue && s.Due != "", "due "+s.Due)
	parts.addIf(s.Comment, "comment")
	parts.addIf(s.Move != "" && !s.Closes, "moves to "+s.Move)
	parts.addIf(s.Closes, "closes"+mark)
	parts.addIf(s.MayClose, "may close"+mark)
	parts.addIf(s.Reopens, "reopens")
	parts.addIf(s.Locks, "locks")
	parts.addIf(s.LocksCardOnly, "locks only the card")
	parts.addIf(s.Unlocks, "unlocks")
	parts.addEach("promotes to ", s.Promote)
	return parts
}

// words returns the step's Text: "+Stale, comment". It is empty if the step does nothing.
func (s *CardStep) words() string {
	parts := s.changes()
	parts.addEach("launches ", s.Launch)
	parts.addIf(s.Creates, "creates a card")
	parts.addEach("mirrored by ", s.Projection)
	parts.addIf(s.Hold != "", s.Trigger+" is held ("+strings.ReplaceAll(s.Hold, "_", " ")+")")
	parts.addIf(s.Error != "", cmp.Or(s.Trigger, "matching")+" fails")
	return strings.Join(parts, ", ")
}

// TextNaming is Text with the title of an operator's trigger.
func (s *CardStep) TextNaming(called naming.Names) string {
	namesTrigger := s.Hold != "" || s.Error != ""
	if called.ForMembers() || !namesTrigger {
		return s.Text
	}
	titled := *s
	titled.Trigger = called.Mention(s.Trigger)
	return titled.words()
}

// wordsForMembers is words without the names of triggers and bots.
func (s *CardStep) wordsForMembers(called naming.Names) string {
	changed := *s
	changed.Promote = called.Bot(s.Promote)
	parts := changed.changes()
	if s.Launch != "" {
		parts = append(parts, called.Sends(s.Launch))
	}
	parts.addIf(s.Creates, "creates a card")
	parts.addIf(s.Projection != "", "mirrored on another board")
	if s.Hold != "" {
		row := trigger.Effect{State: trigger.State(waitcause.Of(s.Hold).State), Reason: trigger.Reason(s.Hold), ForMember: true}
		parts = append(parts, "waits ("+wording.Of(&row).Text+")")
	}
	parts.addIf(s.Error != "", "fails")
	return strings.Join(parts, ", ")
}

// Line words a card's steps for a reader whose time is now: "Mar 4 +Stale, comment · Mar 11 closes". A step that
// keeps repeating is worded once.
func (c *CardPlan) Line(now time.Time) string {
	var days phrases
	lastDay := ""
	for _, run := range Runs(c.Steps) {
		day := dayOf(run.At, now)
		text := run.Text
		if run.Times > 1 {
			text += fmt.Sprintf(" (%d times, until %s)", run.Times, dayOf(run.LastAt, now))
		}
		if day == lastDay {
			days[len(days)-1] += ", " + text
		} else {
			days = append(days, day+" "+text)
		}
		lastDay = day
	}
	days.addEach("cut: ", c.Cut)
	return strings.Join(days, " · ")
}

// Run is a step with its direct repetitions.
type Run struct {
	CardStep
	Times  int
	LastAt time.Time
}

// Runs combines three or more consecutive steps that are alike.
func Runs(steps []CardStep) (runs []Run) {
	for len(steps) > 0 {
		n := 1
		for n < len(steps) && steps[n].Trigger == steps[0].Trigger && steps[n].Text == steps[0].Text {
			n++
		}
		if n == 2 {
			n = 1
		}
		runs = append(runs, Run{steps[0], n, steps[n-1].At})
		steps = steps[n:]
	}
	return runs
}

// dayOf words a date in the zone of now, with its year if the month alone could mislead.
func dayOf(at, now time.Time) string {
	if at.After(now.AddDate(0, 11, 0)) {
		return at.In(now.Location()).Format("Jan 2 2006")
	}
	return at.In(now.Location()).Format("Jan 2")
}

// Summary words the totals: "In 60 days: 70 cards change, 68 issues close, 45 are locked, 0 launches."
func (p *Plan) Summary() string { return p.summary(&p.Totals, "", true) }

// SummaryOf is Summary for some of the steps. period, unless it is empty, replaces the plan's days. Members read it in
// their words, and without counts of 0 that concern trackers.
func (p *Plan) SummaryOf(keep func(*CardStep) bool, period string, forMembers bool) string {
	var totals Totals
	for _, card := range p.Cards {
		card.Steps = slices.DeleteFunc(slices.Clone(card.Steps), func(s CardStep) bool { return !keep(&s) })
		totals.add(&card)
	}
	return p.summary(&totals, period, !forMembers)
}

func (p *Plan) summary(t *Totals, period string, forOperators bool) string {
	finished := "card"
	if forOperators {
		finished = "local card"
	}
	closed := wording.Many(t.ClosedIssues, "issue")
	if t.ClosedPulls > 0 {
		closed += " and " + wording.Many(t.ClosedPulls, "pull request") + " close"
	} else {
		closed += verb(t.ClosedIssues, " closes", " close")
	}
	parts := phrases{wording.Many(t.Changed, "card") + verb(t.Changed, " changes", " change")}
	parts.addIf(t.ClosedIssues+t.ClosedPulls > 0 || (forOperators && t.Finished == 0), closed)
	parts.addIf(t.Finished > 0, wording.Many(t.Finished, finished)+verb(t.Finished, " closes", " close"))
	parts.addIf(t.MayClose > 0, wording.Grouped(t.MayClose)+" may close")
	parts.addIf(forOperators || t.Locked > 0, wording.Grouped(t.Locked)+verb(t.Locked, " is", " are")+" locked")
	parts.addIf(forOperators, wording.Many(t.Launches, "launch"))
	parts.addIf(!forOperators && t.Launches > 0, wording.Many(t.Launches, "request"))
	parts.addIf(forOperators && t.Held > 0, wording.Many(t.Held, "card")+" with a hold")
	parts.addIf(!forOperators && t.Held > 0, wording.Many(t.Held, "card")+verb(t.Held, " waits", " wait"))
	parts.addIf(t.Failed > 0, wording.Many(t.Failed, "card")+" with a failure")
	text := cmp.Or(period, "In "+wording.Plural(p.Days, "day")) + ": " + strings.Join(parts, ", ") + "."
	if len(p.Incomplete) > 0 {
		text += " These numbers are incomplete."
	}
	return text
}

func verb(n int, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// Warnings returns what a reader has to know before the steps: what is paused, and what is missing.
func (p *Plan) Warnings() []string { return p.WarningsNaming(naming.Names{}) }

// WarningsNaming is Warnings for the reader who calls triggers by some names.
func (p *Plan) WarningsNaming(called naming.Names) []string {
	var lines phrases
	lines.addIf(len(p.Paused) > 0, "paused, but planned as if resumed now: "+someNames(p.Paused, called))
	lines.addIf(p.TenantPaused && !called.ForMembers(), "the tenant is paused, but planned as if resumed now")
	lines.addIf(p.TenantPaused && called.ForMembers(), "all your triggers are paused, but planned as if resumed now")
	lines.addIf(p.RunLimit != "", p.RunLimit+", but members' triggers are planned as if it were raised now")
	return append(lines, p.Incomplete.Lines()...)
}

// NotesNaming returns the plan's Notes. called and cardName say what they call triggers and cards.
func (p *Plan) NotesNaming(called naming.Names, cardName func(name string) string) []string {
	var notes phrases
	failing := make(map[string]bool) // by trigger
	oldWarning := false
	unfollowed := false
	for i := range p.Cards {
		for j := range p.Cards[i].Steps {
			s := &p.Cards[i].Steps[j]
			oldWarning = oldWarning || s.OldWarning
			unfollowed = unfollowed || s.Creates || cmp.Or(s.Launch, s.Promote, s.Projection, s.Hold) != ""
			if s.Error != "" && !failing[s.Trigger] {
				failing[s.Trigger] = true
				text := s.TextNaming(called)
				if called.ForMembers() {
					text = wording.Capital(called.TheTrigger(s.Trigger)) + " fails"
				}
				notes = append(notes, text+", first for "+cardName(p.Cards[i].Name)+": "+s.Error)
			}
		}
	}
	delay, connection := p.longestDelay()
	notes.addIf(oldWarning, oldWarningMark+" The warning predates the connection. triggerd reads the history before it closes, and spares an item that was answered.")
	notes.addIf(delay >= time.Minute, "The times are due times. The pace of connection "+connection+" delays steps by up to "+wording.Roughly(delay)+".")
	notes.addIf(unfollowed && !called.ForMembers(), "The plan doesn't show what follows from a launch, a created card, a projection or a hold.")
	notes.addIf(unfollowed && called.ForMembers(), "The plan doesn't show what follows from a request, a created card or an approval.")
	notes.addIf(p.Totals.Cut > 0, "The steps of "+wording.Many(p.Totals.Cut, "card")+" were cut. The totals count only the listed steps.")
	notes.addIf(len(p.Cardless) > 0, "Schedules that act on no single card are not in the plan: "+someNames(p.Cardless, called)+".")
	return notes
}

func someNames(names []string, called naming.Names) string {
	names = slices.Clone(names)
	for i, name := range names {
		names[i] = called.Mention(name)
	}
	if more := len(names) - namesMax; more > 0 {
		return strings.Join(names[:namesMax], ", ") + " and " + strconv.Itoa(more) + " more"
	}
	return strings.Join(names, ", ")
}
