package trigger

import (
	"strings"
	"time"
)

// A lane is the queue in which rows wait for a worker. Each bot and each projection
// has one, so that a slow bot holds up only itself.

// LaneEvents is the lane of poison events that an operator replays.
const LaneEvents = "events"

// LanePromotions is the lane of rows that write a bot onto their card (ModePromote). They launch
// nothing, so they wait neither for a slot of the bot nor for the end of its pause. Launches that have
// to be checked for outsiders pass through it for the same reason (Effect.Screening).
const LanePromotions = "promotions"

const (
	laneBot        = "bot:"
	laneProjection = "projection:"
	laneHook       = "hook:"
)

// LaneBot returns the lane of a bot's rows.
func LaneBot(botID string) string { return laneBot + botID }

// BotOf returns the id of the bot whose rows are in a lane; ok is false if there is none.
func BotOf(lane string) (botID string, ok bool) { return strings.CutPrefix(lane, laneBot) }

// LaneProjection returns the lane of a projection's rows.
func LaneProjection(projectionID string) string { return laneProjection + projectionID }

// LaneHook returns the lane of the rows that write to where a hook's cards come from.
func LaneHook(hookID string) string { return laneHook + hookID }

// Lane is a hint that a lane has rows that are due, so that workers need not search
// all rows. If it is missing or late, LanesLate finds the rows.
type Lane struct {
	TenantID string    `json:"tenant_id"`
	Lane     string    `json:"lane"`
	DueAt    time.Time `json:"due_at,omitempty,omitzero"`
	// Version changes with every mark and never repeats. A worker can remove only the
	// mark that it has read.
	Version int64 `json:"version"`
}

// LaneMark asks workers to look at a lane from Due on.
type LaneMark struct {
	TenantID string
	Lane     string
	Due      time.Time
}
