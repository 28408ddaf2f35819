package ops

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// namedPerCause is how many tenants and bots a cause names.
const namedPerCause = 10

// FailureCause counts the failed effects that have the same host, reason and status, in one tenant or in all.
type FailureCause struct {
	ID     string         `json:"id" doc:"the same in every tenant. It selects these effects in the field causes of a bulk decision"`
	What   string         `json:"what" doc:"the cause in a few words"`
	Host   string         `json:"host,omitempty" doc:"where the requests went. Without a host, the cause has the name of the bot, trigger, projection or connection"`
	Reason trigger.Reason `json:"reason,omitempty"`
	Status int            `json:"status,omitempty" doc:"the HTTP status of each effect's latest response"`
	Bots   []string       `json:"bots,omitempty" doc:"the names of the ten bots with the most of these effects"`

	ByMember bool `json:"by_member,omitempty" doc:"members' triggers or bots have failed"`

	Count     int       `json:"count"`
	Corrected int       `json:"corrected,omitempty" doc:"how many were rejected before their template or args changed. A bulk rerun with corrected sends those"`
	Tenants   int       `json:"tenants"`
	Worst     []string  `json:"worst_tenants" doc:"the ten tenants with the most of these effects"`
	First     time.Time `json:"first" doc:"the first error that is still stored"`
	Last      time.Time `json:"last" doc:"the latest error"`

	Effect string `json:"effect" doc:"one of the effects"`
	Error  string `json:"error,omitempty" doc:"the latest error of that effect"`
}

// Failures has the causes of the failed effects that no later run has made good, and their totals.
type Failures struct {
	Causes     []FailureCause `json:"causes" doc:"up to 100, the largest first. Those of members come last"`
	MoreCauses int            `json:"more_causes,omitempty" doc:"how many further causes the totals include"`
	Count      int            `json:"count" doc:"how many effects have failed"`
	Tenants    int            `json:"tenants" doc:"how many tenants have such effects"`
	AtLeast    bool           `json:"at_least,omitempty" doc:"not all effects were read, so each count may be higher"`
	Shares     *CauseShares   `json:"shares,omitempty" doc:"divides the totals; absent if members have no cause"`
	// Outages is set only by ReadFailures. The other fields leave its launches out.
	Outages *Outages `json:"outages,omitempty" doc:"the causes of launches that have not failed yet, and wait for a failing receiver; absent if there are none"`
}

// String gives the totals, such as "400 failed launches in 30 tenants, with 3 causes".
func (f *Failures) String() string {
	return describeTotals(wording.Plural(f.Count, "failed launch"), f.Tenants, len(f.Causes)+f.MoreCauses, f.AtLeast)
}

func describeTotals(launches string, tenants, causes int, atLeast bool) string {
	text := launches + " in " + wording.Plural(tenants, "tenant") + ", with " + wording.Plural(causes, "cause")
	if atLeast {
		return "At least " + text
	}
	return text
}

// failureTally groups failed rows by their shared cause, for all views.
type failureTally struct {
	corrections *corrections
	causes      map[sharedCause]*talliedCause
	// cut is set if not all rows were added.
	cut bool
}

type talliedCause struct {
	FailureCause
	byTenant, byBot map[string]int
}

func newFailureTally(tables trigger.Tables) *failureTally {
	return &failureTally{corrections: newCorrections(tables), causes: make(map[sharedCause]*talliedCause)}
}

func (t *failureTally) add(ctx context.Context, batch *failures.Batch) error {
	row := &batch.Row
	first := cmp.Or(batch.FirstError.UTC(), batch.Oldest)
	last := cmp.Or(batch.LastError.UTC(), batch.Newest)
	if row.RunFailed() || row.Reason == trigger.ReasonLeaseExhausted {
		last = batch.Newest
	}
	key := sharedCauseOf(row)
	c := t.causes[key]
	if c == nil {
		c = &talliedCause{byTenant: make(map[string]int), byBot: make(map[string]int)}
		c.FailureCause = FailureCause{ID: key.id(), What: key.String(), Host: key.host, Reason: key.reason, Status: key.status, First: first, ByMember: key.byMember}
		t.causes[key] = c
	}
	c.Count += batch.Count
	c.byTenant[row.TenantID] += batch.Count
	if row.BotID != "" {
		c.byBot[tracker.NameOf(row.BotID)] += batch.Count
	}
	if first.Before(c.First) {
		c.First = first
	}
	if last.After(c.Last) {
		c.Last = last
	}
	if row.ID > c.Effect {
		c.Effect = row.ID
		c.Error = failureText(row)
	}
	if batch.Corrected == nil {
		corrected, err := t.corrections.has(ctx, row)
		if err != nil {
			return err
		}
		batch.Corrected = &corrected
	}
	if *batch.Corrected {
		c.Corrected += batch.Count
	}
	return nil
}

func (t *failureTally) result() *Failures {
	out := &Failures{Causes: []FailureCause{}, AtLeast: t.cut}
	tenants := make(map[string]int)
	shares := newShareTally()
	for _, c := range t.causes {
		shares.add(c.ByMember, c.byTenant)
		maps.Copy(tenants, c.byTenant)
		c.Tenants = len(c.byTenant)
		c.Worst = mostFrequent(c.byTenant)
		c.Bots = mostFrequent(c.byBot)
		out.Count += c.Count
		out.Causes = append(out.Causes, c.FailureCause)
	}
	slices.SortFunc(out.Causes, func(a, b FailureCause) int {
		return cmp.Or(membersLast(a.ByMember, b.ByMember), b.Count-a.Count, cmp.Compare(a.ID, b.ID))
	})
	out.Shares = shares.result()
	out.Tenants = len(tenants)
	out.MoreCauses = max(0, len(out.Causes)-causesMax)
	out.Causes = out.Causes[:len(out.Causes)-out.MoreCauses]
	return out
}

// mostFrequent returns the names with the highest counts.
func mostFrequent(counts map[string]int) []string {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	return names[:min(len(names), namedPerCause)]
}

// addFailures adds the causes to a report that has failed effects.
func (h *health) addFailures(ctx context.Context) {
	switch failed := slices.ContainsFunc(h.out.Troubles, func(t Trouble) bool { return t.Kind == TroubleFailed }); {
	case !failed && h.out.OmittedFailing == 0 && len(h.troubledMembers) == 0:
	case h.tally != nil:
		h.out.Failures = h.tally.result()
	default:
		var err error
		if h.out.Failures, err = readFailed(ctx, h.Store, "", trigger.EffectFilter{}); err != nil { // it must not hide the troubles
			h.out.Failures = &Failures{Causes: []FailureCause{}, AtLeast: true}
		}
	}
}
