package githubsync

import (
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Found is what GitHub says of an issue or a pull request when it is asked.
type Found struct {
	Repository githubapi.Repository
	// Issue is nil if there is a card, and only its status is compared.
	Issue *Issue
	// Item is the issue's item on the hook's project. If it is nil, the issue was not there at ItemAt. If
	// that is zero, too, it is not known, and the card's status stays.
	Item   *githubapi.Item
	ItemAt time.Time
	// At is when GitHub was asked.
	At time.Time
	// History is what happened since Since, oldest first. It may begin earlier.
	Since   time.Time
	History []githubapi.Past
	// Until is the time after which changes are left to their webhooks, unless an earlier one is missing,
	// too; zero if none are.
	Until time.Time
	// InferMove says that the history has had time to record the item's status. A status that was set since
	// Since is then a move even without an entry, by an unknown person.
	InferMove bool

	formerID string // as in IssueDelivery
}

// Number returns the number of the issue.
func (f *Found) Number() int64 {
	if f.Issue == nil {
		return f.Item.Number
	}
	return f.Issue.Number
}

// CardID returns the id of the issue's card.
func (f *Found) CardID(tenantID string) string {
	if f.formerID != "" {
		return f.formerID
	}
	return cardID(tenantID, f.Repository.HTMLURL, f.Repository.ID, f.Number())
}

// snapshot returns a delivery with what GitHub says now.
func (f *Found) snapshot() *IssueDelivery {
	d := &IssueDelivery{Repository: repositoryOf(&f.Repository), formerID: f.formerID, partial: f.Issue == nil}
	if d.partial {
		d.Issue = &Issue{Number: f.Item.Number, UpdatedAt: f.Item.UpdatedAt}
	} else {
		d.Issue = new(*f.Issue)
		d.Issue.Body = tracker.ClipWithin(d.Issue.Body, tracker.BodyMaxBytes)
	}
	return d
}

// Report translates the issue, its history and its details into the form that all trackers share.
func (f *Found) Report(tenantID string, m Mapping, details githubapi.Details) *provider.Report {
	d := f.snapshot()
	r := d.Report(tenantID, "")
	r.Single = false
	r.Card.OnlyExisting = m.OnlyExisting
	r.Actions = f.Actions(&m)
	r.Others = f.others()
	r.ListsBases = true
	r.News = &provider.Period{Since: f.Since, Until: f.Until, InferMove: f.InferMove, CommentsSince: f.Since}
	r.Blockers = BlockerCardIDs(tenantID, f.Repository.HTMLURL, details.Blockers)
	for i := range details.Comments {
		r.Comments = append(r.Comments, newComment(d.Repository, &details.Comments[i]))
	}
	r.Revisions = revisionsOf(r.Comments, details)
	if m.Project != nil {
		if r.Project = statusOf(f.Item); f.Item == nil && !f.ItemAt.IsZero() {
			r.Project.At = f.ItemAt.Add(-window.Skew)
		}
	}
	return r
}

// mirrored returns the issue for package mirror. It fails if no card can have what the issue has.
func (f *Found) mirrored(m Mapping) (*mirror.Found, error) {
	r := f.Report("", m, githubapi.Details{})
	now, err := mirror.SnapshotOf(r)
	now.Asked = f.At
	return &mirror.Found{Now: now, Since: f.Since, Until: f.Until, InferMove: f.InferMove, History: r.Actions}, err
}

// Actions translates the history into the form that all trackers share.
func (f *Found) Actions(m *Mapping) (actions []provider.Action) {
	for _, p := range f.History {
		by := userOf(p.By)
		by.ID = p.By.ID
		a := provider.Action{Kind: provider.Kind(p.Action), Value: provider.Named{Name: p.Value}, From: p.Was, By: by.person(), At: p.At}
		switch {
		case p.IsOther():
			continue
		case a.Kind == provider.Renamed && by.Login == "":
			continue // without the entry, the edit counts as the author's
		case a.Kind == provider.Assigned || a.Kind == provider.Unassigned:
			a.Value.ID = strconv.FormatInt(p.ValueID, 10)
		case a.Kind == provider.Planned:
			a.Value.ID = p.Field
			if p.Field == provider.Type && f.Issue != nil { // only the latest entry counts
				a.Value.Name = f.Issue.Type.Value.Name
			}
		case a.Kind != provider.Moved:
		case m.Project == nil || p.Project != m.Project.ProjectID:
			continue
		default:
			a.Value = provider.Named{ID: statusID(m, p.Value)}
			a.From = statusID(m, p.Was)
		}
		actions = append(actions, a)
	}
	return actions
}

// others returns provider.Report.Others. Most entries prove that their actor has access, or is the author.
func (f *Found) others() (entries []provider.Action) {
	for _, p := range f.History {
		if p.IsOther() && p.By.Login != "" {
			by := new(userOf(p.By)).person()
			by.Bot = by.Bot || p.Automatic
			if p.ByAnybody {
				by.Presumed = presume("NONE", repositoryOf(&f.Repository))
			}
			entries = append(entries, provider.Action{Kind: provider.Kind(p.Action), Value: provider.Named{Name: p.Value}, By: by, At: p.At})
		}
	}
	return entries
}

// statusID returns the id of the project's status with this name. For one that was renamed or deleted it
// returns the name, because "" would mean that the issue had no status.
func statusID(m *Mapping, name string) string {
	for _, s := range m.Project.Statuses {
		if s.Name == name {
			return s.ID
		}
	}
	return name
}

// Import returns the tracker.Changer that creates the card of an issue, which fires nothing. If the
// issue has a card, it changes nothing.
func Import(m Mapping, f *Found) tracker.Changer {
	found, err := f.mirrored(m)
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card != nil || err != nil {
			return nil, nil, err
		}
		return mirror.Merge(mirror.Mapping(m), found.Snapshot())(nil, now)
	}
}

// Bring returns the tracker.Changer that brings a card from another board to the hook's, into the column of
// its issue. This fires nothing.
func Bring(m Mapping) tracker.Changer { return mirror.Bring(mirror.Mapping(m)) }

// Behind reports whether the card may lack something that happened to its issue since Since. Then ask
// for the history, for mirror.Missed. card is nil if there is none.
func Behind(m Mapping, card *tracker.Card, f *Found) bool {
	i := f.Issue
	if card == nil {
		return !m.OnlyExisting && (statusOf(f.Item).OnProject || i != nil && (i.State != stateClosed || !i.UpdatedAt.Before(f.Since)))
	}
	switch {
	case f.Item != nil && f.otherStatus(m, card):
		return true
	case i == nil:
		return false
	case !i.UpdatedAt.Before(f.Since):
		return true // a label may have been taken off and set again
	}
	found, err := f.mirrored(m)
	return err != nil || mirror.Differs(mirror.Mapping(m), card, found.Now) // after an error, applying the report says why
}

// otherStatus reports whether the issue may have got a status of which the card has not been told.
func (f *Found) otherStatus(m Mapping, card *tracker.Card) bool {
	knows, followed := mirror.StatusFact(mirror.Mapping(m), card)
	at := f.Item.StatusAt
	// The card can have the status though no event has told of it: a webhook that came late has shown it.
	untold := knows.Quiet && at.After(f.Since)
	return followed && (untold || statusOf(f.Item).ID != knows.Value || at.After(knows.At.Add(window.Skew)))
}

// SinceNew returns from when on to ask for the history of an issue, if one of its deliveries could not
// make its card (mirror.ErrNoCard): what happened to a new issue counts, and of an old one only the delivery.
func SinceNew(i *Issue, now time.Time) time.Time {
	if now.Sub(i.CreatedAt) <= window.NewFor {
		return i.CreatedAt
	}
	return now
}
