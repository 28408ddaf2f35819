package words

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Noun is what a trigger calls the cards that it sees.
type Noun struct{ Article, One, Many string }

// Any returns the noun with its article: "an issue".
func (n Noun) Any() string { return n.Article + " " + n.One }

// NounFor returns the noun for a value of on.cards.
func NounFor(cards trigger.Cards) Noun {
	switch cards {
	case trigger.CardsIssues:
		return Noun{"an", "issue", "issues"}
	case trigger.CardsPullRequests:
		return Noun{"a", "pull request", "pull requests"}
	case trigger.CardsAll:
		return Noun{"an", "issue or pull request", "issues and pull requests"}
	}
	return Noun{"a", "card", "cards"}
}

func (r *Rule) card() Phrase  { return plain(NounFor(r.spec.On.Cards).One) }
func (r *Rule) aCard() Phrase { return plain(NounFor(r.spec.On.Cards).Any()) }

// ownPullVerbs replace the words that speak of a card's linked pull request.
var ownPullVerbs = map[tracker.Kind]Phrase{
	tracker.KindMerged:     plain("is merged"),
	tracker.KindApproved:   plain("is approved"),
	tracker.KindPullClosed: plain("is closed without a merge"),
	tracker.KindPushed:     plain("is opened or gets a push or another base"),
}
