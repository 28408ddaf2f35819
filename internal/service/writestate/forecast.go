package writestate

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Forecast returns a line for each change by a trigger's actions that would stay on the board.
func (r *Reader) Forecast(ctx context.Context, s *trigger.Subscription) (lines []string, _ error) {
	for _, action := range s.Actions() {
		if err := r.listHooks(ctx); err != nil {
			return nil, err
		}
		for i := range r.hooks {
			hook := &r.hooks[i]
			if hook.BoardID == "" || (s.On.BoardID != "" && s.On.BoardID != hook.BoardID) {
				continue
			}
			change := changeBy(s, action, hook)
			n, err := r.connection(ctx, hook, &change)
			if err != nil {
				return nil, err
			}
			if s.On.Cards == trigger.CardsPullRequests {
				lines = append(lines, n.Notes(&change)...)
			} else {
				lines = append(lines, n.forecast(change)...)
			}
		}
	}
	return tracker.UniqueFold(lines), nil
}

// changeBy returns the change that an action can make to the cards of a hook. It has a Pull if those include
// pull requests.
func changeBy(s *trigger.Subscription, a *trigger.CardAction, hook *trigger.Hook) Change {
	c := Change{From: s.On.To, To: a.Move, ByAction: true}
	for _, field := range actionfield.Of(a) {
		for part, option := range options {
			c.add(part, field.Writes == option && len(field.Values()) > 0)
		}
	}
	c.add(Due, a.Due != "" && hook.IsGitHub()) // elsewhere, the card keeps the issue's date
	c.add(Lock, a.Lock != nil)
	if hook.PullRequests && s.On.Cards != trigger.CardsIssues {
		c.Pull = &Pull{Meant: s.On.Cards.NamesPulls()}
	}
	return c
}

// forecast is Notes for the connection's issues and pull requests.
func (n Connection) forecast(c Change) []string {
	ofIssue := c
	ofIssue.Pull = nil
	lines := n.Notes(&ofIssue)
	for _, line := range n.Notes(&c) {
		if !slices.Contains(lines, line) {
			lines = append(lines, "for a pull request, "+line)
		}
	}
	return lines
}
