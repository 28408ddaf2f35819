package ops

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Outage counts the launches that have not failed yet, and wait for the same failing receiver, in one tenant or in all.
// They are being retried, or are queued behind such launches or an open circuit breaker (W30, alerts).
type Outage struct {
	ID     string   `json:"id" doc:"the same in every tenant. If the retries end, the failed effects have the cause with this id"`
	What   string   `json:"what" doc:"the cause in a few words"`
	Host   string   `json:"host,omitempty" doc:"where the requests go"`
	Status int      `json:"status,omitempty" doc:"the HTTP status of the latest responses; absent if the receiver is busy"`
	Busy   bool     `json:"busy,omitempty" doc:"the receiver keeps responding that it is busy"`
	Bots   []string `json:"bots,omitempty" doc:"the names of the ten bots with the most of these launches"`

	ByMember bool `json:"by_member,omitempty" doc:"members' triggers or bots fail"`

	Waiting int       `json:"waiting" doc:"how many launches wait"`
	Tenants int       `json:"tenants"`
	Worst   []string  `json:"worst_tenants" doc:"the ten tenants with the most of these launches"`
	First   time.Time `json:"first" doc:"since when the receiver fails"`
	Last    time.Time `json:"last" doc:"the latest error"`

	Effect string `json:"effect" doc:"one of the launches"`
	Tenant string `json:"tenant" doc:"the tenant of that launch"`
	Error  string `json:"error,omitempty" doc:"the latest error of that launch, or of its bot"`
}

// Outages has the causes for which launches wait for a failing receiver, and their totals.
type Outages struct {
	Causes     []Outage `json:"causes" doc:"up to 100, the largest first. Those of members come last"`
	MoreCauses int      `json:"more_causes,omitempty" doc:"how many further causes the totals include"`
	Waiting    int      `json:"waiting" doc:"how many launches wait"`
	Tenants    int      `json:"tenants" doc:"how many tenants have such launches"`
	AtLeast    bool     `json:"at_least,omitempty" doc:"not all launches were read, so each count may be higher"`

	Shares *CauseShares `json:"shares,omitempty" doc:"divides the totals; absent if members have no cause"`
}

// String gives the totals, such as "240 waiting launches in 30 tenants, with 1 cause".
func (o *Outages) String() string {
	return describeTotals(wording.Plural(o.Waiting, "waiting launch"), o.Tenants, len(o.Causes)+o.MoreCauses, o.AtLeast)
}

// result returns the causes that have an age, or were reported; nil if there are none, and nothing was cut.
func (t *outageTally) result(minAge time.Duration) *Outages {
	out := &Outages{Causes: []Outage{}, AtLeast: t.cut}
	tenants := make(map[string]bool)
	shares := newShareTally()
	for _, c := range t.causes {
		if !t.isProblem(c, minAge) {
			continue
		}
		shares.add(c.ByMember, c.byTenant)
		for id := range c.byTenant {
			tenants[id] = true
		}
		c.Tenants = len(c.byTenant)
		c.Worst = mostFrequent(c.byTenant)
		c.Bots = mostFrequent(c.byBot)
		out.Waiting += c.Waiting
		out.Causes = append(out.Causes, c.Outage)
	}
	if len(out.Causes) == 0 && !t.cut {
		return nil
	}
	slices.SortFunc(out.Causes, func(a, b Outage) int {
		return cmp.Or(membersLast(a.ByMember, b.ByMember), b.Waiting-a.Waiting, cmp.Compare(a.ID, b.ID))
	})
	out.Shares = shares.result()
	out.Tenants = len(tenants)
	out.MoreCauses = max(0, len(out.Causes)-causesMax)
	out.Causes = out.Causes[:len(out.Causes)-out.MoreCauses]
	return out
}

func (t *outageTally) isProblem(c *talliedOutage, minAge time.Duration) bool {
	return c.reported || t.now.Sub(c.First).Abs() >= minAge
}

// readFleetOutages prepares the Check of a fleet. A failed read must not hide the troubles, so it only counts as cut.
func (h *health) readFleetOutages(ctx context.Context) {
	var err error
	if h.outages, err = readOutages(ctx, h.Store, "", trigger.EffectFilter{}); err != nil {
		h.outages = &outageTally{cut: true}
	}
}

// addOutages adds the outages that have become a problem to a fleet's report, and marks the entries that they explain.
func (h *health) addOutages() {
	for i := range h.out.Troubles {
		t := &h.out.Troubles[i]
		if c := h.outages.explain(t); c != nil {
			c.reported = true
			t.OutageID = c.ID
		}
	}
	for i := range h.out.Backlogs {
		b := &h.out.Backlogs[i]
		if lane := h.outages.byBot[botName{b.Tenant, b.Bot}]; lane != nil && lane.blocked && lane.counted != nil {
			lane.counted.reported = true
			b.OutageID = lane.counted.ID
		}
	}
	h.out.Outages = h.outages.result(healthPatience)
}

// explain returns the outage that counts the launches of a trouble; nil if there is none.
func (t *outageTally) explain(trouble *Trouble) *talliedOutage {
	var ofBot *talliedOutage
	lane := t.byBot[botName{trouble.Tenant, trouble.Bot}]
	if lane != nil {
		ofBot = lane.counted
	}
	switch trouble.Kind {
	case TroubleRetrying, TroubleBusy:
		return cmp.Or(t.byRow[trouble.Effect], ofBot)
	case TroublePaused: // a person's pause has left the lane out
		return ofBot
	case TroubleWaiting:
		if t.cut && ofBot != nil && lane.blocked { // its row may not have been read
			return ofBot
		}
		return t.byRow[trouble.Effect]
	}
	return nil
}
