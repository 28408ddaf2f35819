package trigger

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// HookState is something that the replicas remember about a hook. Each document has one of the
// parts, so that those who write one don't get in the way of others.
type HookState struct {
	TenantID string    `json:"tenant_id"`
	ID       string    `json:"id"` // the hook's id, a slash, and the part
	Revision int64     `json:"revision"`
	At       time.Time `json:"at"` // of the latest write

	Follow     *HookFollow     `json:"follow,omitempty"`
	Quota      *HookQuota      `json:"quota,omitempty"`
	Comparison *HookComparison `json:"comparison,omitempty"`
	Access     *HookAccess     `json:"access,omitempty"`
	// Deliveries are the latest webhooks of all replicas, newest first.
	Deliveries []HookDelivery `json:"deliveries,omitempty"`
}

// HookStateOf returns a state of a hook. If there is none, it is new: its revision is 0.
func HookStateOf(ctx context.Context, store Tables, tenantID, id string) (*HookState, error) {
	state, err := store.HookStates().Get(ctx, tenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return &HookState{TenantID: tenantID, ID: id}, nil
	}
	return state, err
}

// hookStateKept is how long a state is kept after its latest write.
const hookStateKept = 30 * 24 * time.Hour

// HookFollowID returns the id of the HookState that has the Follow of a hook.
func HookFollowID(hookID string) string { return hookID + "/follow" }

// HookFollow is how far the cards of a hook follow GitHub.
type HookFollow struct {
	// By is the replica that works on it, until Until.
	By    string    `json:"by,omitempty"`
	Until time.Time `json:"until,omitempty,omitzero"`
	// NextAt is when GitHub is asked again, or earlier if the hook no longer has this Revision.
	NextAt   time.Time `json:"next_at,omitempty,omitzero"`
	Revision int64     `json:"revision,omitempty"`

	// Project is the address of the hook's project. The other fields are what GitHub says of it.
	Project       string       `json:"project,omitempty"`
	ProjectID     string       `json:"project_id,omitempty"`
	StatusFieldID string       `json:"status_field_id,omitempty"`
	Statuses      []HookStatus `json:"statuses,omitempty"`

	// Import is the latest import. Imported has the repositories on the hook's list whose issues were
	// imported, and ItemsOf the others, of which only the issues on the project were. Both are GitHub's
	// ids, in order. ItemsImported says that all issues on the project were imported.
	Import        HookImport `json:"import,omitempty,omitzero"`
	Imported      []int64    `json:"imported,omitempty"`
	ItemsOf       []int64    `json:"items_of,omitempty"`
	ItemsImported bool       `json:"items_imported,omitempty"`
	// WithoutPulls has those of Imported that were followed while pull requests got no cards.
	WithoutPulls []int64 `json:"without_pulls,omitempty"`
	// Closed is nil without import_closed.
	Closed *HookClosedImport `json:"closed,omitempty"`

	// Named has the repositories that the hook's list names one by one.
	Named []HookRepository `json:"named,omitempty"`
	// ListedAt is when GitHub was last asked which repositories there are.
	ListedAt time.Time `json:"listed_at,omitempty,omitzero"`

	// SeenAt is the time up to which all changes of issues were compared with the cards. Places has the
	// repositories in which it is another time, by their ids. ComparingTo is where the comparison under way will end.
	SeenAt      time.Time   `json:"seen_at,omitempty,omitzero"`
	Places      []HookPlace `json:"places,omitempty"`
	ComparingTo time.Time   `json:"comparing_to,omitempty,omitzero"`
	// ItemsSeenAt is the same for the statuses of the project's items.
	ItemsSeenAt time.Time `json:"items_seen_at,omitempty,omitzero"`
	// CommentsSince is since when the hook reads comments; zero if it does not.
	CommentsSince time.Time `json:"comments_since,omitempty,omitzero"`
	// PullsSince is since when the hook reads the feedback on pull requests; zero if it does not.
	PullsSince time.Time `json:"pulls_since,omitempty,omitzero"`
	// ActivitySince is since when the hook reads minor activity.
	ActivitySince time.Time `json:"activity_since,omitempty,omitzero"`
	// PullsAfter is the URL of the open pull request after which the next poll continues.
	PullsAfter string `json:"pulls_after,omitempty"`
	// PathsAt is when polls had last read, or given up on, the changed paths of all open pull requests.
	PathsAt time.Time `json:"paths_at,omitempty,omitzero"`
	// Skipped has the issues that GitHub fails to tell about, such as one with a very long history. Each
	// look asks again.
	Skipped []HookIssue `json:"skipped,omitempty"`

	// Cursors replaces the fields above for other trackers, except Statuses, Import and CommentsSince.
	Cursors []HookCursor `json:"cursors,omitempty"`
	// PullImports has the import of each repository's pull requests, if those get cards.
	PullImports []HookCursor `json:"pull_imports,omitempty"`
	// Unread has the issues of other trackers whose changes could not be read or applied. Polls retry them
	// in this order.
	Unread []tracker.External `json:"unread,omitempty"`
	// StatusLabels has the id of the status for each label that stands for one, by the label's id.
	StatusLabels map[string]string `json:"status_labels,omitempty"`
	// BlockersAfter is the card after which the comparison of blockers continues.
	BlockersAfter *tracker.CardKey `json:"blockers_after,omitempty"`

	// Missed counts the changes that were found so, the latest one at MissedAt.
	Missed   int64     `json:"missed,omitempty"`
	MissedAt time.Time `json:"missed_at,omitempty,omitzero"`
	// AskedAt is when GitHub was last asked for all changes.
	AskedAt time.Time `json:"asked_at,omitempty,omitzero"`
	// Problem says in words why the hook can't follow GitHub, or a part of it.
	Problem string `json:"problem,omitempty"`
	// Notes are the problems of single issues and repositories. They outlast an outage. OnlyNotes is set if Problem has
	// nothing else.
	Notes     []HookNote `json:"notes,omitempty"`
	OnlyNotes bool       `json:"only_notes,omitempty"`
}

// HookNote is a problem of a repository. If Repository is empty, it has those of all smaller parts, such as issues.
type HookNote struct {
	Repository string `json:"repository,omitempty"`
	Text       string `json:"text"`
}

// Lists reports whether a hook lists a repository, perhaps by an earlier name with the same owner. id and
// name are those that the repository has now. f may be nil.
func (f *HookFollow) Lists(hook *HookSpec, id int64, name string) bool {
	if hook.Follows(name) {
		return true
	}
	owner, _, _ := strings.Cut(name, "/")
	return f != nil && slices.ContainsFunc(f.Named, func(r HookRepository) bool {
		was, _, _ := strings.Cut(r.Name, "/")
		return r.ID == id && strings.EqualFold(was, owner) && hook.Follows(r.Name)
	})
}

// HookImport is how far issues are imported.
type HookImport struct {
	BeganAt time.Time `json:"began_at"`
	EndedAt time.Time `json:"ended_at,omitempty,omitzero"`
	// Done is how many issues and pull requests were read, of about Total.
	Done  int `json:"done"`
	Total int `json:"total"`
	// Elsewhere is how many of them have stayed on other boards, whose hooks follow them, too.
	Elsewhere int `json:"elsewhere,omitempty"`
	// Others is how many issues on the project have no card, because their repository is another owner's.
	Others int `json:"others,omitempty"`
	// Place is how far the repository under way is read.
	Place HookPlace `json:"place,omitempty,omitzero"`
}

// HookRepository is the repository that had a name when the hook was given that name. Somebody else may
// take the name over.
type HookRepository struct {
	Name string `json:"name"`
	ID   int64  `json:"id"`
}

// HookPlace is a place in the list of a repository's issues, by the time of their latest change.
type HookPlace struct {
	Repository int64 `json:"repository"`
	// At is how far the issues are read.
	At time.Time `json:"at"`
	// Since is from when on changes may be missing on the cards.
	Since time.Time `json:"since,omitempty,omitzero"`
	// RepositoryName is set if a poll has left the repository out.
	RepositoryName string `json:"repository_name,omitempty"`
}

// HookIssue is an issue that has to be compared with its card.
type HookIssue struct {
	Repository int64 `json:"repository"`
	Number     int64 `json:"number"`
	// Since is from when on changes may be missing on the card.
	Since time.Time `json:"since"`
	// RepositoryName is empty if an earlier version has recorded the issue.
	RepositoryName string `json:"repository_name,omitempty"`
}

// HookStatus is a status of a GitHub project, with the column that stands for it. GitHub's id stays
// the same when the status is renamed, and so does the column's.
type HookStatus struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Column string `json:"column"`
	// Abandoned is set if the tracker says that issues with this status were given up, such as duplicates.
	Abandoned bool `json:"abandoned,omitempty"`
	// Reopens is set if a closed issue that gets this status is open again.
	Reopens bool `json:"reopens,omitempty"`
}

// HookComparisonID returns the id of the state that has the Comparison of a hook.
func HookComparisonID(hookID string) string { return hookID + "/comparison" }

// HookComparison is the result of the latest comparison of a hook's cards with all open issues.
type HookComparison struct {
	// At is when the comparison ended, and Revision is the hook's revision at that time.
	At       time.Time `json:"at"`
	Revision int64     `json:"revision"`
	// Hidden has the ids of cards whose issues the tracker neither shows nor confirms to be gone.
	Hidden []string `json:"hidden,omitempty"`
	// Labels has the labels of the hook's repositories, and Vanished those that they no longer have. Both are folded.
	Labels   []string `json:"labels,omitempty"`
	Vanished []string `json:"vanished,omitempty"`
	// Retired has the repositories with unfinished cards that are archived or deleted.
	Retired []HookNote `json:"retired,omitempty"`
	// Locks is nil until the tracker has been asked. Only Gitea and Forgejo are.
	Locks *HookLocks `json:"locks,omitempty"`
	// LabelGroups has the labels that replace each other on an issue.
	LabelGroups []HookLabelGroup `json:"label_groups,omitempty"`
}

// HookLocks says where a hook's token can't lock conversations.
type HookLocks struct {
	// Unsupported is set if the server has no API for it.
	Unsupported bool `json:"unsupported,omitempty"`
	// Denied has the repositories in which the token's account is no admin.
	Denied []string `json:"denied,omitempty"`
}

// HookLabelGroup has labels of a repository, of which an issue can have only one.
type HookLabelGroup struct {
	Repository string   `json:"repository"`
	Labels     []string `json:"labels"`
}

// HookAccessID returns the id of the state that has the Access of a hook.
func HookAccessID(hookID string) string { return hookID + "/access" }

// HookAccess says where a hook's token can't write.
type HookAccess struct {
	// Revision is that of the hook when the tracker was asked.
	Revision int64        `json:"revision"`
	Denials  []HookDenial `json:"denials,omitempty"`
}

// HookDenial says what a token may not change in a repository.
type HookDenial struct {
	Repository string `json:"repository"`
	Issues     bool   `json:"issues,omitempty"`
	Pulls      bool   `json:"pulls,omitempty"`
	Locks      bool   `json:"locks,omitempty"`
}

// HookQuotaID returns the id of the state that has the HookQuota of a hook's token. Each installation of
// a GitHub App has its own, by the owner; for other tokens the owner is "".
func HookQuotaID(hookID, owner string) string {
	if owner == "" {
		return hookID + "/quota"
	}
	return hookID + "/quota/" + strings.ToLower(owner)
}

// HookQuota is what a tracker allows a hook's token (ADR 21). Its times are of the database's clock.
type HookQuota struct {
	// NotBefore is when the tracker takes requests again; zero if it does now. Pause is how long it was to be
	// left alone.
	NotBefore time.Time     `json:"not_before,omitempty,omitzero"`
	Pause     time.Duration `json:"pause,omitempty"`
	// ProbeAt is set from a rate limit until a request is accepted again. It is when the next one may be tried.
	ProbeAt time.Time `json:"probe_at,omitempty,omitzero"`
	// WriteAt is when the next request that changes something may be sent.
	WriteAt time.Time `json:"write_at,omitempty,omitzero"`
	// CreateAt grows with each request that creates something by the time that one takes on average.
	CreateAt time.Time `json:"create_at,omitempty,omitzero"`
	// SharedAs, if set, is the id of the state whose quota counts instead: that of the token's account.
	// SharedRevision is the revision of the hook for which that was determined.
	SharedAs       string `json:"shared_as,omitempty"`
	SharedRevision int64  `json:"shared_revision,omitempty"`
	// Bot is set instead of the other fields for the pace of a bot.
	Bot *botpace.State `json:"bot,omitempty"`
}

// HookDeliveriesID returns the id of the state that has a hook's latest deliveries.
func HookDeliveriesID(hookID string) string { return hookID + "/deliveries" }

// HookDelivery is a webhook that came.
type HookDelivery struct {
	At         time.Time `json:"at"`
	ID         string    `json:"id,omitempty" doc:"the sender's id of the delivery"`
	Webhook    int64     `json:"webhook,omitempty" doc:"GitHub's id of the webhook"`
	Event      string    `json:"event,omitempty" doc:"such as issues.labeled"`
	Repository string    `json:"repository,omitempty"`
	Status     string    `json:"status" enum:"accepted,duplicate,ignored,refused"`
	Why        string    `json:"why,omitempty" doc:"why it was ignored or rejected, and what to do"`
	// BadSignature is set if the delivery was rejected for its signature.
	BadSignature bool `json:"bad_signature,omitempty"`
	Signed       bool `json:"signed,omitempty" doc:"it was rejected although its signature was valid"`

	PayloadOmitted bool `json:"payload_omitted,omitempty" doc:"it was accepted, but its events lack its payload"`
}

// Accepted returns the latest delivery that was not rejected; nil if there is none.
func (s *HookState) Accepted() *HookDelivery {
	for i := range s.Deliveries {
		if s.Deliveries[i].Status != DeliveryRefused {
			return &s.Deliveries[i]
		}
	}
	return nil
}

// Refused returns the latest delivery of a webhook whose deliveries are refused; nil if there is none.
// Anybody can send a request that is refused. So one counts only if it names the webhook of an accepted one,
// which strangers don't know.
func (s *HookState) Refused() *HookDelivery {
	accepted := make(map[int64]bool) // by webhook
	var refused []*HookDelivery      // after which the same webhook had no accepted one
	for i := range s.Deliveries {
		switch d := &s.Deliveries[i]; {
		case d.Status != DeliveryRefused:
			accepted[d.Webhook] = true
		case d.Webhook != 0 && !accepted[d.Webhook]:
			refused = append(refused, d)
		}
	}
	for _, d := range refused {
		if accepted[d.Webhook] {
			return d
		}
	}
	return nil
}

const (
	// rejectionShown is how long Rejected returns a delivery that nothing else has settled.
	rejectionShown = 72 * time.Hour
	// rejectionOutlasts is how many accepted deliveries of other events settle a signed one.
	rejectionOutlasts = 10
)

// Rejected returns a rejected delivery that needs attention, preferably the latest signed one; nil if there
// is none. Those before the hook's latest edit don't count.
func (s *HookState) Rejected(hook *Hook, now time.Time) (found *HookDelivery) {
	for i := range s.Deliveries {
		d, later := &s.Deliveries[i], s.Deliveries[:i]
		if d.Status != DeliveryRefused || !d.At.After(hook.UpdatedAt) || now.Sub(d.At) > rejectionShown {
			continue
		}
		if d.Signed && !d.settledBy(later, hook.HasToken() && !hook.IsSocket()) {
			return d
		}
		// Only GitHub's requests can be told from a stranger's without their signature.
		if found == nil && !hook.IsGitHub() && !slices.ContainsFunc(later, func(o HookDelivery) bool { return o.Status != DeliveryRefused || o.Signed }) {
			found = d
		}
	}
	if d := s.Refused(); d != nil && d.At.After(hook.UpdatedAt) {
		return d
	}
	return found
}

// WithoutPayload returns the latest delivery whose payload was left out since the hook's latest edit; nil if
// there is no recent one.
func (s *HookState) WithoutPayload(hook *Hook, now time.Time) *HookDelivery {
	for i := range s.Deliveries {
		if d := &s.Deliveries[i]; d.PayloadOmitted && d.At.After(hook.UpdatedAt) && now.Sub(d.At) <= rejectionShown {
			return d
		}
	}
	return nil
}

// settledBy reports whether later deliveries show that the cause of a signed one's rejection has ended.
// Any will do if the hook polls, because polling finds what the rejected one had.
func (d *HookDelivery) settledBy(later []HookDelivery, polls bool) bool {
	accepted := 0
	for i := range later {
		switch o := &later[i]; {
		case o.Status == DeliveryRefused:
		case polls, d.ID != "" && o.ID == d.ID, o.Status == DeliveryAccepted && (d.Event == "" || o.Event == d.Event):
			return true
		case o.Status == DeliveryAccepted:
			accepted++
		}
	}
	return accepted >= rejectionOutlasts
}

// What became of a delivery.
const (
	DeliveryAccepted = "accepted"
	DeliveryRefused  = "refused"
)
