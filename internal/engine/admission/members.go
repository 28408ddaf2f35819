package admission

import (
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
)

// membersRest is how long a lane is skipped that finds its members' share taken. If all such lanes stayed due, a round
// would read no other lane.
const membersRest = 250 * time.Millisecond

// SetOfMembers records whether a lane is that of a members' bot. A tenant's members get half of what the tenant can
// take (W9, fair shares).
func (p *Pool) SetOfMembers(lane rows.Lane, theirs bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if theirs || p.isOfMembers(lane) {
		p.paceLocked(lane).ofMembers = theirs
	}
}

func (p *Pool) isOfMembers(lane rows.Lane) bool {
	pace, _ := p.paces.Get(lane)
	return pace != nil && pace.ofMembers
}

// membersRoomLocked returns how many more rows the members' share allows a lane. It is negative if they have more
// than their share, and the pool's size for a lane of others.
func (p *Pool) membersRoomLocked(lane rows.Lane) int {
	if !p.isOfMembers(lane) {
		return p.size
	}
	slots, places := 0, 0
	for other, inFlight := range p.lanes {
		if other.TenantID != lane.TenantID {
			continue
		}
		if pace, _ := p.paces.Get(other); pace != nil && pace.ofMembers {
			slots += inFlight - pace.lent - pace.yielded
			places += inFlight + pace.bodyPlaces
		}
	}
	// A tenant can take half of the places that the other tenants have left.
	ofOtherTenants := p.places - p.tenants[lane.TenantID]
	placesMax := max(1, (p.size+waitingMax-sparePlaces-ofOtherTenants)/4)
	return min(max(1, p.size/2)-slots, placesMax-places)
}

// membersLimitLocked is membersRoomLocked for new rows. A lane with rows in flight leaves some of the share to the
// members' idle lanes.
func (p *Pool) membersLimitLocked(lane rows.Lane) int {
	room := p.membersRoomLocked(lane)
	if room <= 0 || !p.isOfMembers(lane) {
		return max(0, room)
	}
	room -= p.reservedSlots() / 2
	if p.lanes[lane] == 0 {
		return max(1, room)
	}
	return max(0, room)
}
