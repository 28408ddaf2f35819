package ops

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Concerns reports whether a card of a board can fire a trigger.
func Concerns(s *trigger.Subscription, boardID string) bool {
	if s.Type().SelectsCards() {
		return s.On.BoardID == boardID
	}
	if s.Type().Scheduled() || cmp.Or(s.On.BoardID, boardID) != boardID {
		return false
	}
	kinds := match.KindsOf(s)
	return len(kinds) == 0 || slices.ContainsFunc(kinds, func(k tracker.Kind) bool { return trigger.HasCard(k) || trigger.IsCustomKind(k) })
}

// Stage orders triggers as a card meets them: those that start a bot, those for its later rounds, and then actions.
func Stage(s *trigger.Subscription) int {
	switch {
	case s.BotID == "":
		return 2
	case s.Type() == ruletype.Command || s.Rounds > 0:
		return 1
	}
	return 0
}

// byCondition answers with what the event lacked, and with what would fire the trigger now.
func (q *question) byCondition(event string) {
	q.say(AnswerCondition, "%s did not fire the trigger%s.", wording.Capital(event), wording.Colon(q.lacked()))
	if q.h.card != nil && q.h.card.External.IsPullRequest() && rule.MissesOwnCards(&q.sub.On) {
		q.out.Short = "it fires only for the cards that link a pull request, because it does not ask for pull requests"
		q.out.Sentence += " " + wording.Sentence(q.out.Short)
		return
	}
	said := q.words()
	if needs := q.needs(said); len(needs) > 0 {
		q.out.Short = "it fires when " + needs[0]
		if len(needs) > 1 {
			q.out.Short += ", provided that " + strings.Join(needs[1:], " and ")
		}
		if delay := said.Delay(); delay != "" {
			q.out.Short += ", " + delay
		}
		q.out.Sentence += " " + wording.Sentence(q.out.Short)
	}
}

// lacked says why the event's first unmet condition did not hold; "" if it was merely another kind of event.
func (q *question) lacked() string {
	if q.out.Failed == nil || q.out.Failed.Name == "on.kinds" {
		return ""
	}
	return q.words().Lacked(q.out.Failed)
}

func (q *question) words() *words.Rule {
	return words.Of(&q.sub.SubscriptionSpec, words.Names{Board: q.h.boards[q.sub.On.BoardID], Source: q.h.names, Private: q.Private})
}

// needs returns the event that the trigger waits for, and the conditions that the card does not meet now.
func (q *question) needs(said *words.Rule) (needs []string) {
	on := &q.sub.On
	kindIsImplied := on.Command != "" || on.From != "" || on.To != ""
	for _, c := range cmp.Or(q.out.Latest, q.out.Verdict).Conditions {
		var needed bool
		switch c.Name {
		case "on.kinds":
			needed = !kindIsImplied
		case "on.command", "on.from", "on.to":
			needed = true
		default:
			needed = !c.Held && (c.OfCard() || c.Name == "on.board" || c.Name == "on.cards")
		}
		if text := said.Needed(&c); needed && text != "" {
			needs = append(needs, text)
		}
	}
	return needs
}
