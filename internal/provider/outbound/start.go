package outbound

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// issueOn returns what advice about the command's card depends on.
func (c *command) issueOn(board *tracker.Board, triggers []trigger.Subscription) *words.Issue {
	issue := &words.Issue{Card: c.card, Board: board, Hook: c.hook, Asker: c.row.Event.Actor, Now: c.Store.Now(), Bots: c.bots}
	boards := map[string]*tracker.Board{board.ID: board}
	for i := range triggers {
		if !triggers[i].Disabled {
			issue.Triggers = append(issue.Triggers, match.Stored(&triggers[i]).WithBoards(boards))
		}
	}
	return issue
}

// startAdvice names the fewest steps that start an agent. It considers the triggers of later rounds only if no
// trigger begins the work. Without an agent, it names another bot and the steps that start that bot.
func (w *work) startAdvice(ctx context.Context) string {
	issue := *w.issue
	issue.AnyBot = !slices.ContainsFunc(issue.Triggers, func(m *match.Matcher) bool { return w.issue.StartsAgent(m.Subscription()) })
	var first, chosen *trigger.Subscription
	var best words.Phrase
	fewest := math.MaxInt
	for _, m := range issue.Triggers {
		s := m.Subscription()
		if !issue.StartsAgent(s) {
			continue
		}
		if first = cmp.Or(first, s); ops.Stage(s) > ops.Stage(first) {
			break
		}
		plan, advice := issue.NextStep(ctx, m)
		steps := len(plan)
		if s.Type().Timed() || s.Type().Scheduled() {
			steps += stepsPerWait
		}
		earlier := steps == fewest && firstColumn(issue.Board, s) < firstColumn(issue.Board, chosen)
		if advice != nil && (steps < fewest || earlier) {
			chosen = s
			best = advice
			fewest = steps
		}
	}
	switch {
	case best != nil && issue.AnyBot:
		return markdownOf(best) + ", if you want to start " + bold(tracker.NameOf(chosen.BotID))
	case best != nil:
		return markdownOf(best)
	case first != nil && issue.AnyBot:
		return "run the trigger " + bold(first.Name()) + " in triggerd, if you want to start " + bold(tracker.NameOf(first.BotID))
	case first != nil:
		return "run the trigger " + bold(first.Name()) + " for this issue in triggerd"
	}
	return "add or enable a trigger that launches an agent"
}

// firstColumn returns the index of the leftmost column in which a trigger applies.
func firstColumn(board *tracker.Board, s *trigger.Subscription) int {
	r := rule.Of(&s.SubscriptionSpec)
	return slices.IndexFunc(board.Columns, func(c tracker.Column) bool { return r.AppliesIn(c.ID) })
}

// stepsPerWait ranks advice to wait after all advice that starts an agent immediately.
const stepsPerWait = 100

// startsByCommand reports whether a trigger's command, without another step, launches an agent.
func (w *work) startsByCommand(ctx context.Context, m *match.Matcher) bool {
	if s := m.Subscription(); s.Type() != ruletype.Command || !w.issue.StartsAgent(s) {
		return false
	}
	plan, _ := w.issue.NextStep(ctx, m)
	return len(plan) == 1
}

func markdownOf(phrase words.Phrase) string {
	var out strings.Builder
	for _, part := range phrase {
		switch part.Style {
		case words.Plain:
			out.WriteString(part.Text)
		case words.Code:
			out.WriteString("`" + part.Text + "`")
		default:
			out.WriteString(literal(part.Text))
		}
	}
	return out.String()
}
