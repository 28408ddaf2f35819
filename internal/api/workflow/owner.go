package workflow

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file gives each bot and trigger to one repository. If two files declared it, applying one would undo the
// other's settings.

const (
	// firstBot is the bot of a tenant's first workflow.
	firstBot = "agent"
	// prefixMaxBytes leaves room in a name for the longest step.
	prefixMaxBytes = 57
)

// Clone is the repository for which a plan's File is meant.
type Clone struct {
	// Repository is OWNER/NAME.
	Repository string
	// File is the text of its triggers.yaml; "" if it has none.
	File string
}

// prefix returns the nth choice, from 1, for what precedes the names of a further board's bot and triggers.
func (p *Plan) prefix(n int) string {
	end := "-"
	if n > 1 {
		end += strconv.Itoa(n) + "-"
	}
	return p.board.Name[:min(len(p.board.Name), prefixMaxBytes-len(end))] + end
}

// triggerPrefix returns what precedes the names of the board's triggers: nothing, unless another board has one of
// those names, or the prefix is in use.
func (p *Plan) triggerPrefix() string {
	exists := func(prefix string, onThisBoard bool) bool {
		return slices.ContainsFunc(p.triggers, func(s api.Subscription) bool {
			step, found := strings.CutPrefix(s.Name, prefix)
			return found && slices.Contains(steps, step) && (s.On.BoardID == p.board.Name) == onThisBoard
		})
	}
	n := 1
	for exists(p.prefix(n), false) {
		n++
	}
	prefix := p.prefix(n)
	if exists("", false) || exists(prefix, true) || p.declaresSteps(prefix) {
		return prefix
	}
	return ""
}

// declaresSteps reports whether the clone's file has a trigger of the workflow.
func (p *Plan) declaresSteps(prefix string) bool {
	return slices.ContainsFunc(steps, func(step string) bool { return p.declared["trigger "+prefix+step] != nil })
}

// planBot chooses the bot, and returns it if it exists. A board keeps the one that it launches, and otherwise gets
// one that no other board launches.
func (p *Plan) planBot(bots []api.Bot) *api.Bot {
	stored := make(map[string]*api.Bot)
	for i := range bots {
		stored[bots[i].Name] = &bots[i]
	}
	hasNoRunner := func(name string) bool { return stored[name] != nil && stored[name].KindOf() != trigger.BotPull }
	usual := firstBot
	for hasNoRunner(usual) {
		usual = "local-" + usual
	}
	isTaken := func(name string) bool { return p.otherBoardOf(name) != "" && !p.launches(name) }
	own := p.prefix(1) + firstBot
	for n := 2; hasNoRunner(own) || isTaken(own); n++ {
		own = p.prefix(n) + firstBot
	}
	p.Bot = usual
	if isTaken(usual) || p.launches(own) || p.declared["bot "+own] != nil {
		p.Bot = own
	}
	// Version 0.5.0 gave all boards one bot. It belongs to the first, whose triggers have no prefix.
	if p.Bot == usual && p.triggerPrefix() != "" {
		p.botOwner = p.otherBoardOf(usual)
	}
	if stored[p.Bot] == nil {
		p.Missing = append(p.Missing, "bot "+p.Bot)
	} else {
		p.Kept = append(p.Kept, "bot "+p.Bot)
	}
	return stored[p.Bot]
}

// launches reports whether a trigger of the board launches a bot, or one for all boards does so as a step.
func (p *Plan) launches(bot string) bool {
	withBot := *p
	withBot.Bot = bot
	return slices.ContainsFunc(p.triggers, func(s api.Subscription) bool {
		isStep := slices.ContainsFunc(steps, func(step string) bool { return withBot.covers(&s.SubscriptionSpec, step) })
		return s.BotID == bot && (s.On.BoardID == p.board.Name || isStep)
	})
}

// otherBoardOf returns another board that launches a bot, preferably that of the first workflow; "" if none does.
func (p *Plan) otherBoardOf(bot string) (board string) {
	for _, s := range p.triggers {
		preferred := board == "" || slices.Contains(steps, s.Name)
		if s.BotID == bot && p.isOtherBoard(s.On.BoardID) && preferred {
			board = s.On.BoardID
		}
	}
	return board
}

func (p *Plan) isOtherBoard(name string) bool { return name != "" && name != p.board.Name }

// mayHaveJoined reports whether another repository may have been on a connection's board before the clone's.
func (c Clone) mayHaveJoined(h *api.Hook) bool {
	isFirst := len(h.Repositories) > 0 && strings.EqualFold(h.Repositories[0], c.Repository)
	return c.Repository != "" && !isFirst
}

// Foreign lists what the clone's file declares although it belongs to another board, as in "bot agent (board app)".
// A file that has triggers of that board is meant for both.
func (p *Plan) Foreign() (resources []string) {
	owners := make(map[string]string)
	for _, s := range p.triggers {
		if !p.isOtherBoard(s.On.BoardID) {
			continue
		}
		owners["trigger "+s.Name] = s.On.BoardID
		if s.BotID != p.Bot || p.botOwner != "" {
			owners["bot "+s.BotID] = p.otherBoardOf(s.BotID)
		}
	}
	described := make(map[string]bool)
	for _, s := range p.declared {
		described[s["on.board"]] = true
	}
	for _, resource := range slices.Sorted(maps.Keys(p.declared)) {
		if board := owners[resource]; board != "" && !described[board] {
			resources = append(resources, resource+" (board "+board+")")
		}
	}
	return resources
}
