package trigger

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
)

// Pause stops launches of a bot, of a tenant (BotID empty), or of all tenants (both
// empty). Their rows wait. The latter two also stop bulk actions, and actions that open issues.
type Pause struct {
	TenantID string    `json:"tenant_id,omitempty"`
	BotID    string    `json:"bot_id,omitempty"`
	By       string    `json:"by"`
	Note     string    `json:"note,omitempty"`
	At       time.Time `json:"at"`
	// Until is when a pause by PausedByTriggerd ends by itself; zero for other pauses.
	Until    time.Time `json:"until,omitempty,omitzero"`
	Revision int64     `json:"revision"`
	// AdminOnly is set if only an admin may end or replace the pause, which is that of a whole tenant.
	AdminOnly bool `json:"admin_only,omitempty"`
	// Cause may be set for a pause by PausedByTriggerd.
	Cause botpace.PauseCause `json:"cause,omitempty"`
	// ProbesFrom may be set if the bot is busy. From then on, untried launches pass the pause.
	ProbesFrom time.Time `json:"probes_from,omitempty,omitzero"`
	// BackupAt marks the fleet's pause as that of a restore, which also holds the timers and sweeps of keyed cards.
	// It is when the backup began.
	BackupAt time.Time `json:"backup_at,omitempty,omitzero"`
}

// PausedByTriggerd is the By of pauses of bots that fail or are busy. Their At is when that began.
// It is also the PausedBy of a trigger whose protecting label has vanished.
const PausedByTriggerd = "triggerd"

// Ended reports whether the pause ended by itself.
func (p *Pause) Ended(now time.Time) bool { return !p.Until.IsZero() && !p.Until.After(now) }

// ReadPauses returns the pauses that have not ended.
func ReadPauses(ctx context.Context, pauses Table[Pause], now time.Time) ([]Pause, error) {
	all, err := pauses.List(ctx, "")
	return slices.DeleteFunc(all, func(p Pause) bool { return p.Ended(now) }), err
}

// CoveredBy returns a function that reports whether one of the pauses covers a lane. Its cost does not
// depend on how many there are.
func CoveredBy(pauses []Pause) func(tenantID, lane string) bool {
	covered := make(map[[2]string]bool, len(pauses))
	for _, p := range pauses {
		covered[[2]string{p.TenantID, p.BotID}] = true
	}
	return func(tenantID, lane string) bool {
		botID, ok := BotOf(lane)
		if !ok {
			botID = ""
		}
		return pausable(lane) && (covered[[2]string{}] || covered[[2]string{tenantID}] || covered[[2]string{tenantID, botID}])
	}
}

// Covers reports whether the pause, unless it has ended, stops the lane.
func (p *Pause) Covers(tenantID, lane string) bool {
	return pausable(lane) &&
		(p.TenantID == "" || p.TenantID == tenantID && (p.BotID == "" || lane == LaneBot(p.BotID)))
}

// pausable reports whether any pause stops a lane. Other actions, writes to trackers, projections and replayed events
// continue.
func pausable(lane string) bool {
	return strings.HasPrefix(lane, laneBot) || bulkwork.HeldByPause(lane)
}
