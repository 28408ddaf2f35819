package ops

import "slices"

// CauseShares divides the totals of Failures or Outages.
type CauseShares struct {
	Operator CauseTotals `json:"operator"`
	Members  CauseTotals `json:"members" doc:"the causes with by_member"`
}

// CauseTotals counts some causes, with their launches and tenants.
type CauseTotals struct {
	Launches int `json:"launches"`
	Tenants  int `json:"tenants"`
	Causes   int `json:"causes"`
}

// shareTally adds up CauseShares.
type shareTally struct {
	CauseShares
	// tenants has those that were counted, by whether for their members.
	tenants map[bool]map[string]bool
}

func newShareTally() *shareTally {
	return &shareTally{tenants: map[bool]map[string]bool{false: {}, true: {}}}
}

// add counts a cause, given the number of its launches in each tenant.
func (t *shareTally) add(byMember bool, byTenant map[string]int) {
	totals := &t.Operator
	if byMember {
		totals = &t.Members
	}
	totals.Causes++
	for id, launches := range byTenant {
		totals.Launches += launches
		t.tenants[byMember][id] = true
	}
	totals.Tenants = len(t.tenants[byMember])
}

// result returns nil if the members have no cause.
func (t *shareTally) result() *CauseShares {
	if t.Members.Causes == 0 {
		return nil
	}
	return &t.CauseShares
}

// OfOperator returns the failures and outages without those of members.
func (f *Failures) OfOperator() Failures {
	out := *f
	if shares := f.Shares; shares != nil {
		out.Causes = slices.DeleteFunc(slices.Clone(f.Causes), func(c FailureCause) bool { return c.ByMember })
		out.MoreCauses = shares.Operator.Causes - len(out.Causes)
		out.Count = shares.Operator.Launches
		out.Tenants = shares.Operator.Tenants
		out.Shares = nil
	}
	if o := f.Outages; o != nil && o.Shares != nil {
		own := o.Shares.Operator
		causes := slices.DeleteFunc(slices.Clone(o.Causes), func(c Outage) bool { return c.ByMember })
		out.Outages = &Outages{Causes: causes, MoreCauses: own.Causes - len(causes), Waiting: own.Launches, Tenants: own.Tenants, AtLeast: o.AtLeast}
	}
	return out
}
