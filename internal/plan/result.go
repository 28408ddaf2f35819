package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/text/duration"
)

// Plan is one page of a plan, or the sum of several.
type Plan struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	Days  int       `json:"days"`

	Paused       []string `json:"paused,omitempty" doc:"the paused triggers, which are played as if they were resumed now"`
	TenantPaused bool     `json:"tenant_paused,omitempty" doc:"the whole tenant is paused, and is played as if it were resumed now"`
	RunLimit     string   `json:"run_limit,omitempty" doc:"set if members' triggers fire nothing because of runs_per_month. They are played as if it were raised now"`
	Cardless     []string `json:"cardless,omitempty" doc:"the schedules and digests that act on no single card, and so have no steps"`
	Incomplete   Gaps     `json:"incomplete,omitempty" doc:"cards or fields that a trigger reads, and that are missing"`
	Shared       []string `json:"shared,omitempty" doc:"warnings about the file's bots and triggers that another policy uses or owns, or that a closing rule needs"`

	Cards   []CardPlan `json:"cards" doc:"the cards that have steps, by the time of their first step"`
	Scanned int        `json:"scanned" doc:"how many cards this page covers, with or without steps"`
	Totals  Totals     `json:"totals" doc:"of this page"`
	Load    []Load     `json:"load,omitempty" doc:"how long the trackers need for the steps of this page"`
	Notes   []string   `json:"notes,omitempty" doc:"caveats about the steps of this page"`
	Next    string     `json:"next,omitempty" doc:"set if more cards follow: repeat the request with this as continue"`

	Difference *Difference `json:"difference,omitempty" doc:"with compare: how this page differs from the plan of the saved triggers"`
}

// CardPlan is what happens to one card.
type CardPlan struct {
	ID          string     `json:"id"`
	Name        string     `json:"name"`
	Title       string     `json:"title"`
	Board       string     `json:"board"`
	PullRequest bool       `json:"pull_request,omitempty"`
	Steps       []CardStep `json:"steps"`
	Cut         string     `json:"cut,omitempty" doc:"why further steps are missing: a limit of the plan, or the engine's loop guard"`

	Before *SavedSteps `json:"before,omitempty" doc:"with compare: the steps under the saved triggers, if they differ"`
}

// noDue is the Due of a step that removes the date.
const noDue = "none"

// CardStep is one firing of a trigger.
type CardStep struct {
	At      time.Time `json:"at" doc:"when the step is due"`
	Trigger string    `json:"trigger" doc:"empty for a projection"`
	Text    string    `json:"text" doc:"the step in a few words"`

	Closes        bool `json:"closes" doc:"it closes the issue or pull request on its tracker"`
	Locks         bool `json:"locks" doc:"it locks the conversation"`
	MayClose      bool `json:"may_close,omitempty" doc:"a project's workflow, or a status that is not known yet, may close the issue"`
	OldWarning    bool `json:"old_warning,omitempty" doc:"the closing's warning predates the connection, so the check of the history may spare the issue"`
	Finishes      bool `json:"finishes,omitempty" doc:"it moves a local card into a terminal column"`
	Reopens       bool `json:"reopens,omitempty"`
	Unlocks       bool `json:"unlocks,omitempty"`
	LocksCardOnly bool `json:"locks_card_only,omitempty" doc:"it locks the card, but the connection can't lock the issue"`

	Move         string   `json:"move,omitempty" doc:"the name of the new column"`
	AddLabels    []string `json:"add_labels,omitempty"`
	RemoveLabels []string `json:"remove_labels,omitempty"`
	Assign       []string `json:"assign,omitempty"`
	Unassign     []string `json:"unassign,omitempty"`
	Due          string   `json:"due,omitempty" doc:"the new due date, or none"`
	Comment      bool     `json:"comment,omitempty"`

	// The plan doesn't follow what these lead to.
	Launch     string `json:"launch,omitempty" doc:"the bot that it launches"`
	Promote    string `json:"promote,omitempty" doc:"the bot that it records on the card"`
	Creates    bool   `json:"creates,omitempty" doc:"it creates another card"`
	Projection string `json:"projection,omitempty" doc:"the projection that mirrors the move"`
	Hold       string `json:"hold,omitempty" doc:"the reason for which the launch or action is held or waits, such as approval"`
	Error      string `json:"error,omitempty" doc:"why the condition or the action fails"`
}

// Totals count cards, except for Launches.
type Totals struct {
	Changed      int `json:"changed"`
	ClosedIssues int `json:"closed_issues"`
	ClosedPulls  int `json:"closed_pull_requests"`
	Finished     int `json:"finished" doc:"local cards that move into a terminal column"`
	MayClose     int `json:"may_close"`
	Locked       int `json:"locked"`
	Launches     int `json:"launches"`
	Held         int `json:"held"`
	Failed       int `json:"failed"`
	Cut          int `json:"cut"`
}

// Load is how long a connection needs for the steps that are due within one hour.
type Load struct {
	Connection string    `json:"connection"`
	At         time.Time `json:"at" doc:"the start of the hour"`
	Seconds    float64   `json:"seconds"`
}

// Add adds the next page. Call Finish after the last one.
func (p *Plan) Add(page *Plan) {
	if p.From.IsZero() {
		*p = *page
		return
	}
	p.Cards = append(p.Cards, page.Cards...)
	p.Load = append(p.Load, page.Load...)
	p.Scanned += page.Scanned
	p.Next = page.Next
	if p.Difference != nil && page.Difference != nil {
		p.Difference.Spared = append(p.Difference.Spared, page.Difference.Spared...)
	} else {
		p.Difference = nil // an older replica does not compare
	}
	for _, gap := range page.Incomplete {
		p.Incomplete.Add(gap.Reason, gap.Connection, gap.Cards)
	}
}

// Finish sorts the cards, and sets what is derived from them.
func (p *Plan) Finish() {
	p.Cards = sortedCards(p.Cards)
	p.Totals = Totals{}
	for i := range p.Cards {
		p.Totals.add(&p.Cards[i])
	}
	p.mergeLoad()
	p.Notes = p.NotesNaming(naming.Names{}, func(name string) string { return name })
	if p.Difference != nil {
		p.finishDifference()
	}
}

// sortedCards sorts cards by their first step, and keeps each once: a card that moves meanwhile is on two pages.
func sortedCards(cards []CardPlan) []CardPlan {
	seen := make(map[string]bool, len(cards))
	cards = slices.DeleteFunc(cards, func(c CardPlan) bool {
		repeated := seen[c.ID]
		seen[c.ID] = true
		return repeated
	})
	slices.SortFunc(cards, func(a, b CardPlan) int { return cmp.Or(a.start().Compare(b.start()), CompareNames(a.Name, b.Name)) })
	return cards
}

// start returns the minute of the card's first step.
func (c *CardPlan) start() time.Time {
	if len(c.Steps) == 0 {
		return time.Time{}
	}
	return c.Steps[0].At.Truncate(time.Minute)
}

// CompareNames sorts octo/hello#9 before octo/hello#10.
func CompareNames(a, b string) int {
	const digits = "0123456789"
	return cmp.Or(cmp.Compare(strings.TrimRight(a, digits), strings.TrimRight(b, digits)), len(a)-len(b), cmp.Compare(a, b))
}

func (t *Totals) add(c *CardPlan) {
	count := func(total *int, has func(CardStep) bool) {
		if slices.ContainsFunc(c.Steps, has) {
			*total++
		}
	}
	count(&t.Changed, func(s CardStep) bool { return len(s.changes()) > 0 })
	count(&t.ClosedIssues, func(s CardStep) bool { return s.Closes && !c.PullRequest })
	count(&t.ClosedPulls, func(s CardStep) bool { return s.Closes && c.PullRequest })
	count(&t.Finished, func(s CardStep) bool { return s.Finishes })
	count(&t.MayClose, func(s CardStep) bool { return s.MayClose })
	count(&t.Locked, func(s CardStep) bool { return s.Locks })
	count(&t.Held, func(s CardStep) bool { return s.Hold != "" })
	count(&t.Failed, func(s CardStep) bool { return s.Error != "" })
	for i := range c.Steps {
		if c.Steps[i].Launch != "" {
			t.Launches++
		}
	}
	if c.Cut != "" {
		t.Cut++
	}
}

// mergeLoad leaves one entry for each connection and hour, in that order.
func (p *Plan) mergeLoad() {
	order := func(a, b Load) int { return cmp.Or(cmp.Compare(a.Connection, b.Connection), a.At.Compare(b.At)) }
	slices.SortFunc(p.Load, order)
	var merged []Load
	for _, load := range p.Load {
		if last := len(merged) - 1; last >= 0 && order(merged[last], load) == 0 {
			merged[last].Seconds += load.Seconds
		} else {
			merged = append(merged, load)
		}
	}
	p.Load = merged
}

// longestDelay returns the longest time for which a step waits for its tracker, and that connection.
func (p *Plan) longestDelay() (longest time.Duration, connection string) {
	freeAt := make(map[string]time.Time)
	for _, load := range p.Load {
		end := duration.Later(freeAt[load.Connection], load.At).Add(time.Duration(load.Seconds * float64(time.Second)))
		freeAt[load.Connection] = end
		if delay := end.Sub(load.At); delay > longest {
			longest = delay
			connection = load.Connection
		}
	}
	return longest, connection
}
