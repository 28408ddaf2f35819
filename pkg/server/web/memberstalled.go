package web

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// membersStalledBots returns, for a member, those of the members' bots whose launches wait because the bot fails or
// is paused. Members can't read the tenant's problems, where the other roles find these bots.
func (c *call) membersStalledBots(bots []api.Bot) ([]*botRow, error) {
	own := slices.DeleteFunc(slices.Clone(bots), func(b api.Bot) bool { return !b.ByMember })
	if !c.isMember() || len(own) == 0 {
		return nil, nil
	}
	rows, err := c.botRows(own)
	return slices.DeleteFunc(rows, func(row *botRow) bool {
		isStalled := row.Health.State == ops.BotFails || row.Health.State == ops.BotPaused
		return !isStalled || row.Health.Waiting.N == 0
	}), err
}
