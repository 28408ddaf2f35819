package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/manage/alerts/current"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// openingsMax is how many problems a tenant opens within an hour. Its members open as many again.
	openingsMax = 20
	// openingsReserved is how many of them, the last ones, are reserved for owners that have had fewer than that.
	openingsReserved = 5
	// clearAfter is how long a problem must be absent before it is cleared, and flappingMin the least
	// such time for a problem that has returned. Two rounds in a row must miss a problem, and take at most 25 seconds.
	clearAfter  = 5 * time.Second
	flappingMin = 5 * time.Minute
	// incidentGap separates two incidents with the same cause.
	incidentGap = time.Hour
	// kindMore is the kind and the id of the problem that stands for those above the limit.
	kindMore = "more"
	// idMoreOfMembers is the id of that problem for the members.
	idMoreOfMembers = "more-of-members"
)

// update decides which events one check of a tenant causes, and records them in the ledger. It does no I/O.
type update struct {
	*trigger.ProblemLedger
	tenantID string
	// page is the URL of the tenant's inbox.
	page string
	now  time.Time
	// nextCheck is when the events may differ although nothing is written; zero if there is no such time.
	nextCheck time.Time
}

// checkBy makes nextCheck at most t.
func (u *update) checkBy(t time.Time) {
	if u.nextCheck.IsZero() || t.Before(u.nextCheck) {
		u.nextCheck = t
	}
}

// apply compares the incidents with what has been announced.
func (u *update) apply(incidents []ops.Incident) {
	u.Openings = slices.DeleteFunc(u.Openings, func(at time.Time) bool { return u.now.Sub(at) >= time.Hour })
	isOld := func(o trigger.OwnerOpening) bool { return u.now.Sub(o.At) >= time.Hour }
	u.OwnerOpenings = slices.DeleteFunc(u.OwnerOpenings, isOld)
	u.MemberOpenings = slices.DeleteFunc(u.MemberOpenings, isOld)
	u.Problems = slices.DeleteFunc(u.Problems, func(p trigger.AnnouncedProblem) bool {
		return current.IsCleared(p) && u.now.Sub(p.ClearedAt) >= incidentGap
	})
	present := make(map[string]bool)
	announced := make(map[string]int) // the open problems, by owner
	var fresh []*ops.Incident
	for i := range incidents {
		in := &incidents[i]
		present[in.ID] = true
		if p := u.find(in.ID); p != nil && !current.IsCleared(*p) {
			announced[in.Owner]++
		}
		if u.isNew(in) {
			fresh = append(fresh, in)
		} else {
			u.refresh(in)
		}
	}
	withheld := u.openFairly(fresh, announced)
	for _, byMember := range []bool{false, true} {
		if withheld[byMember] > 0 {
			more := moreProblems(withheld[byMember], byMember)
			present[more.ID] = true
			u.sayMore(more)
			u.checkWhenThereIsRoom()
		}
	}
	for i := range u.Problems {
		switch p := &u.Problems[i]; {
		case current.IsCleared(*p):
		case present[p.Problem.ID]:
			p.GoneAt = time.Time{}
		default:
			u.noteAbsence(p)
		}
	}
}

// openFairly opens incidents as far as the hourly limit allows, and returns how many it has withheld, by ByMember.
// The owner with the fewest announced problems goes first. Among equals, the worse incident does.
func (u *update) openFairly(fresh []*ops.Incident, announced map[string]int) (withheld map[bool]int) {
	withheld = make(map[bool]int)
	place := make(map[*ops.Incident]int) // among the problems of its owner
	for _, in := range fresh {
		place[in] = announced[in.Owner]
		announced[in.Owner]++
	}
	slices.SortStableFunc(fresh, func(a, b *ops.Incident) int { return cmp.Compare(place[a], place[b]) })
	for _, in := range fresh {
		if u.countOpening(in) {
			u.open(in)
		} else {
			withheld[in.ByMember]++
		}
	}
	return withheld
}

// countOpening counts an opening towards the members' or the operator's hourly limit, and reports whether it had room.
func (u *update) countOpening(in *ops.Incident) bool {
	opening := trigger.OwnerOpening{Owner: in.Owner, At: u.now}
	switch {
	case in.ByMember && len(u.MemberOpenings) < limitFor(u.MemberOpenings, in.Owner):
		u.MemberOpenings = append(u.MemberOpenings, opening)
	case !in.ByMember && len(u.Openings) < limitFor(u.OwnerOpenings, in.Owner):
		u.Openings = append(u.Openings, u.now)
		u.OwnerOpenings = append(u.OwnerOpenings, opening)
	default:
		return false
	}
	return true
}

// checkWhenThereIsRoom schedules a check for when the oldest opening stops counting towards the hourly limit.
func (u *update) checkWhenThereIsRoom() {
	for _, at := range u.Openings {
		u.checkBy(at.Add(time.Hour))
	}
	for _, o := range u.MemberOpenings {
		u.checkBy(o.At.Add(time.Hour))
	}
}

// limitFor returns the number of openings from which an owner gets no further one.
func limitFor(openings []trigger.OwnerOpening, owner string) int {
	own := 0
	for _, o := range openings {
		if o.Owner == owner {
			own++
		}
	}
	if own < openingsReserved {
		return openingsMax
	}
	return openingsMax - openingsReserved
}

// find returns the problem with an id, or nil.
func (u *update) find(id string) *trigger.AnnouncedProblem {
	for i := range u.Problems {
		if u.Problems[i].Problem.ID == id {
			return &u.Problems[i]
		}
	}
	return nil
}

// isNew reports whether the incident needs an opening.
func (u *update) isNew(in *ops.Incident) bool {
	p := u.find(in.ID)
	switch {
	case in.Secondary:
		return false
	case p == nil || current.IsCleared(*p):
		return true
	}
	return !p.Ongoing && u.failedAt(p, in).Sub(p.FailedAt) >= incidentGap
}

// failedAt returns when a problem last failed. If its failures have no time, a higher count shows a new one.
func (u *update) failedAt(p *trigger.AnnouncedProblem, in *ops.Incident) time.Time {
	grew := in.FailedAt.IsZero() && in.Count > p.Problem.Count
	switch {
	case in.Ongoing, grew:
		return u.now
	case in.FailedAt.After(p.FailedAt):
		return in.FailedAt
	}
	return p.FailedAt
}

// refresh records what has changed about an open problem.
func (u *update) refresh(in *ops.Incident) {
	p := u.find(in.ID)
	if p == nil || current.IsCleared(*p) {
		return
	}
	p.Effect = cmp.Or(in.Effect, p.Effect)
	p.Ongoing = in.Ongoing
	if in.Secondary {
		return
	}
	p.FailedAt = u.failedAt(p, in)
	if in.Count > p.Problem.Count {
		p.Problem.Count = in.Count
		p.Problem.Summary = in.Summary
	}
}

func (u *update) open(in *ops.Incident) {
	next := trigger.AnnouncedProblem{OpenedAt: u.now, Effect: in.Effect, Ongoing: in.Ongoing, ClearAfter: clearAfter}
	next.FailedAt = u.failedAt(&next, in)
	next.Problem = in.ProblemReport
	next.Problem.URL = u.page
	// Failures with other texts may still join the incident, and a link to one cause would hide them.
	if in.CauseID != "" && in.Kind != string(ops.TroubleFailed) {
		next.Problem.URL += "?only=" + in.CauseID
	}
	if p := u.find(in.ID); p != nil && current.IsCleared(*p) { // it flaps, so a similar absence must not clear it again
		next.ClearAfter = min(max(2*u.now.Sub(p.GoneAt), flappingMin), incidentGap)
	}
	u.Problems = slices.DeleteFunc(u.Problems, func(p trigger.AnnouncedProblem) bool { return p.Problem.ID == in.ID })
	u.Problems = append(u.Problems, next)
	u.emit(trigger.KindProblemOpened, next.Problem)
}

// moreProblems returns the problem that stands for the withheld ones.
func moreProblems(withheld int, byMember bool) trigger.ProblemReport {
	summary := fmt.Sprintf("there are more problems than can be announced in an hour: %s so far", wording.Plural(withheld, "other"))
	more := trigger.ProblemReport{ID: kindMore, Kind: kindMore, Count: withheld, Summary: summary, ByMember: byMember}
	if byMember {
		more.ID = idMoreOfMembers
	}
	return more
}

// sayMore opens such a problem at most once in an hour.
func (u *update) sayMore(more trigger.ProblemReport) {
	if p := u.find(more.ID); p == nil || u.now.Sub(p.OpenedAt) >= time.Hour {
		u.open(&ops.Incident{ProblemReport: more})
	}
}

// noteAbsence clears an open problem once it has been absent for long enough.
func (u *update) noteAbsence(p *trigger.AnnouncedProblem) {
	p.GoneAt = cmp.Or(p.GoneAt, u.now)
	wait := p.ClearAfter
	if p.Problem.ByMember { // an application shows it as a banner, which must end with the problem, even if that flaps
		wait = clearAfter
	}
	// Many tenants leave the monthly limit at once, and it can't be absent by chance.
	certain := p.Problem.Kind == string(ops.TroubleRunLimit)
	if clearAt := p.GoneAt.Add(wait); u.now.Before(clearAt) && !certain {
		u.checkBy(clearAt)
		return
	}
	p.ClearedAt = u.now
	u.emit(trigger.KindProblemCleared, p.Problem)
}

func (u *update) emit(kind tracker.Kind, problem trigger.ProblemReport) {
	u.Pending = append(u.Pending, trigger.Event{
		TenantID: u.tenantID, Source: trigger.SourceCustom, Problem: &problem,
		BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprintf("%s%s:%d", trigger.ReportPrefix(kind), problem.ID, u.now.UnixMilli()), Kind: kind, At: u.now,
			Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: trigger.ProblemActor},
		},
	})
}
