package ops

import (
	"fmt"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// WorkStats says what a tenant's bots have done in a period. Everything counts at the time when it happened.
type WorkStats struct {
	From      time.Time  `json:"from"`
	Until     time.Time  `json:"until"`
	OldestRun time.Time  `json:"oldest_run,omitzero" doc:"when the oldest run that was read began. Nothing is known about earlier ones"`
	AtLeast   bool       `json:"at_least,omitempty" doc:"there are too many runs, and the oldest are left out"`
	Bots      []BotStats `json:"bots" doc:"by name, including deleted bots that have runs"`
	Days      []DayStats `json:"days" doc:"each day of the period in UTC, oldest first"`
}

// BotStats are the figures of one bot.
type BotStats struct {
	Bot          string `json:"bot"`
	Runs         int    `json:"runs" doc:"launches that began. Their retries don't count"`
	CardsStarted int    `json:"cards_started" doc:"the bot's first launches for their cards"`
	Rounds       int    `json:"rounds" doc:"its later launches for a card, and those that a pull request caused"`
	Failed       int    `json:"failed" doc:"how many of the launches ended with a failed or lost run"`
	Questions    int    `json:"questions" doc:"including requests for permission"`

	Opened       int    `json:"pull_requests_opened" doc:"those that this bot reported first"`
	Merged       *int   `json:"pull_requests_merged,omitempty" doc:"absent if the fate of all its pull requests is unknown"`
	Closed       *int   `json:"pull_requests_closed,omitempty" doc:"without a merge. Absent like pull_requests_merged"`
	PullsUnknown int    `json:"pull_requests_unknown,omitempty" doc:"those whose fate is unknown, such as without a connection that links them"`
	MergeSeconds *int64 `json:"median_seconds_to_merge,omitempty" doc:"from the report of a pull request to its merge"`

	Usage       *trigger.RunUsage `json:"usage,omitempty" doc:"what was reported in the period. An absent number is unknown"`
	CostUnknown int               `json:"cost_unknown,omitempty" doc:"how many of the launches have reported no cost"`

	DailyBudget trigger.Budget    `json:"daily_budget,omitzero"`
	UsedToday   *trigger.RunUsage `json:"used_today,omitempty" doc:"with a budget: what was reported since midnight UTC"`
}

// DayStats are the figures of all bots on one day.
type DayStats struct {
	Day         string         `json:"day" format:"date"`
	Merged      int            `json:"pull_requests_merged"`
	Costs       []trigger.Cost `json:"costs,omitempty" doc:"one for each currency that was reported"`
	CostUnknown int            `json:"cost_unknown,omitempty" doc:"how many launches began and have reported no cost"`
}

// notApplicable stands for a figure of which there can be none, such as the cost of no runs.
const notApplicable = "–"

// Figures returns the columns of a bot's row, for the web UI and the CLI.
func (b *BotStats) Figures() []wording.Fact {
	count := func(n *int) string {
		if n == nil {
			return wording.Unknown
		}
		return strconv.Itoa(*n)
	}
	toMerge := notApplicable
	if b.MergeSeconds != nil {
		toMerge = wording.Span(time.Duration(*b.MergeSeconds) * time.Second)
	} else if b.Merged == nil || *b.Merged > 0 {
		toMerge = wording.Unknown
	}
	cost := wording.Costs(b.Usage.Costs()...)
	if b.Runs+b.Questions == 0 && b.Usage == nil {
		cost = notApplicable
	} else if b.hasPartialCost() {
		cost = "at least " + cost
	}
	return []wording.Fact{
		{Name: "Cards started", Text: count(&b.CardsStarted)},
		{Name: "PRs opened", Text: count(&b.Opened)},
		{Name: "Merged", Text: count(b.Merged)},
		{Name: "Closed", Text: count(b.Closed)},
		{Name: "Rounds", Text: count(&b.Rounds)},
		{Name: "Questions", Text: count(&b.Questions)},
		{Name: "Failed", Text: count(&b.Failed)},
		{Name: "Time to merge", Text: toMerge},
		{Name: "Cost", Text: cost},
	}
}

func (b *BotStats) hasPartialCost() bool { return b.CostUnknown > 0 && len(b.Usage.Costs()) > 0 }

// Notes returns sentences about budgets, and about what the figures leave out.
func (s *WorkStats) Notes() (notes []string) {
	for i := range s.Bots {
		notes = append(notes, s.Bots[i].notes()...)
	}
	switch oldest := s.OldestRun.UTC().Format("2 January 2006"); {
	case s.AtLeast:
		notes = append(notes, "There are too many runs: only those since "+oldest+" are counted.")
	case s.OldestRun.After(s.From):
		notes = append(notes, "No run from before "+oldest+" is stored.")
	}
	return notes
}

func (b *BotStats) notes() (notes []string) {
	note := func(text string) { notes = append(notes, b.Bot+" "+text+".") }
	if budget := b.DailyBudget; !budget.IsZero() {
		has := "has a"
		if budget.ReachedBy(b.UsedToday) {
			has = "has reached its"
		}
		note(fmt.Sprintf("%s daily budget of %s. Today it reported %s", has, wording.Budget(budget), wording.BudgetUsed(budget, b.UsedToday)))
	}
	if b.hasPartialCost() {
		note(fmt.Sprintf("reported no cost for %d of %s", b.CostUnknown, wording.Plural(b.Runs, "run")))
	}
	if _, known := b.Usage.Tokens(); known && b.Usage.Cost == nil {
		note("reported " + wording.TokenCount(b.Usage) + " tokens, but no cost")
	}
	if b.PullsUnknown > 0 {
		note("has " + wording.Plural(b.PullsUnknown, "pull request") + " in all whose outcome is unknown")
	}
	return notes
}
