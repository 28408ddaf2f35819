// Package pace keeps all replicas together within the rate limits of trackers and bots, and leaves people a share of
// them during bulk work (W31, people go first).
package pace

import (
	"time"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Use is what a request does, as GitHub's limits distinguish it. For other trackers, each request is a Read.
type Use int

// The uses of a request.
const (
	Read   Use = iota
	Change     // of something that exists
	Create     // of content, such as a comment
)

const (
	// writeGap is between two requests that change something, as GitHub asks.
	writeGap = time.Second
	// GitHub takes 500 requests an hour that create something, and counts what the person does, too. So
	// createBurst may come at once, and then one each createGap.
	createBurst = 60
	createGap   = time.Hour / 400
)

// requests counts requests by their use.
type requests [Create + 1]int

// allowance is what a tracker allows a token. The zero value has no limit.
type allowance struct {
	// cost is how long bulk work pauses for each of its requests.
	cost [Create + 1]time.Duration
	// usual has the requests for one value of an action, by the name of its field. It is for estimates.
	usual map[string]requests
	// look is how many requests read an issue before it is closed or locked. reviews is how many more read a pull request.
	look, reviews int
}

var (
	// Bulk work gets 3,600 of GitHub's 5,000 requests an hour, and 300 of its 500 creations.
	gitHub = allowance{
		look: 3, reviews: 2,
		cost: [...]time.Duration{Read: time.Second, Change: writeGap * 3 / 2, Create: createGap * 4 / 3},
		usual: map[string]requests{
			"add_labels": {Create: 1}, "remove_labels": {Change: 1}, "assign": {Create: 1}, "unassign": {Change: 1}, "move": {Read: 2, Change: 1}, "comment": {Create: 1},
			"lock": {Change: 1},
		},
	}
	// It gets 1,600 of Linear's 2,500 requests an hour, because polls need up to 800 meanwhile.
	linear = allowance{
		look:  1,
		cost:  [Create + 1]time.Duration{Read: time.Hour / 1600},
		usual: map[string]requests{"add_labels": {3}, "remove_labels": {2}, "assign": {3}, "unassign": {2}, "move": {3}, "comment": {1}},
	}
)

// allowances has the trackers with a known rate limit, by the provider field of a hook.
var allowances = map[string]allowance{"": gitHub, "github": gitHub, "linear": linear}

func allowanceOf(hook *trigger.Hook) allowance { return allowances[hook.Provider] }

// Metered reports whether a connection's tracker has a known rate limit.
func Metered(hook *trigger.Hook) bool { return allowanceOf(hook).usual != nil }

// Work is the bulk work of one trigger.
type Work struct {
	// Hook is the connection that writes Action's changes to a tracker; nil on a local board.
	Hook   *trigger.Hook
	Action *trigger.CardAction
	// Bot is set instead for launches.
	Bot   *trigger.Bot
	Cards int
	// Pulls is set if the cards may be pull requests.
	Pulls bool
	// Begun is set if the work has had its quick start.
	Begun bool
}

// Estimate returns how long the work takes at the pace of its tracker or of Slack; 0 if nothing paces it.
func Estimate(w Work) time.Duration {
	cards := time.Duration(w.Cards)
	if w.Bot != nil && w.Bot.KindOf() == trigger.BotSlack {
		return cards * rowGap //nolint:durationcheck // cards is a count
	}
	if w.Hook == nil || w.Action == nil || !w.Hook.HasToken() {
		return 0
	}
	pause, quickest := actionCost(w.Hook, w.Action)
	if a := allowanceOf(w.Hook); w.Pulls && endsIssue(w.Hook, w.Action) {
		pause += time.Duration(a.reviews) * a.cost[Read]
	}
	switch {
	case pause == 0:
		return 0
	case w.Begun:
		return cards * max(pause, quickest) //nolint:durationcheck // cards is a count
	}
	return max(cards*pause-bulkCredit, cards*quickest) //nolint:durationcheck // cards is a count
}

// actionCost returns how long bulk work pauses for one card, and how long the card takes while there is credit.
func actionCost(hook *trigger.Hook, action *trigger.CardAction) (pause, quickest time.Duration) {
	a := allowanceOf(hook)
	quickest = rowGap
	for _, f := range actionfield.Of(action) {
		if actionfield.IsOff(hook.Writes, f.Writes) {
			continue
		}
		changes := len(f.Values())
		each := a.usual[f.Name]
		for use, n := range each {
			pause += time.Duration(changes*n) * a.cost[use]
		}
		quickest += time.Duration(changes*(each[Change]+each[Create])) * writeGap
	}
	if endsIssue(hook, action) {
		pause += time.Duration(a.look) * a.cost[Read]
	}
	return pause, quickest
}

// endsIssue reports whether an action closes or locks its issue.
func endsIssue(hook *trigger.Hook, action *trigger.CardAction) bool {
	closes := editplan.IsClosingColumn(hook, action.Move) && hook.Writes.Moves != trigger.Off
	locks := actionfield.Locks(action) && trackercap.Of(hook.Provider).Locks
	return closes || locks
}
