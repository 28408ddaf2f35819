// Package githubsync turns what GitHub reports about issues into changes of cards, and says which
// changes of a card GitHub lacks. It does no I/O.
package githubsync

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// newHash returns a hash to which the body of a delivery is written, for Signed.
func newHash(secret []byte) hash.Hash { return hmac.New(sha256.New, secret) }

// Signed reports whether the X-Hub-Signature-256 header matches the hash.
func Signed(h hash.Hash, signature string) bool {
	return hmac.Equal([]byte("sha256="+hex.EncodeToString(h.Sum(nil))), []byte(signature))
}

// Sign returns the X-Hub-Signature-256 header for a body.
func Sign(secret, body []byte) string {
	h := newHash(secret)
	h.Write(body)
	return "sha256=" + hex.EncodeToString(h.Sum(nil))
}

// IssueDelivery reports what happened to an issue or a pull request. Their numbers are shared, and
// GitHub reports them in the same form.
type IssueDelivery struct {
	Action     string      `json:"action"`
	Issue      *Issue      `json:"issue"`
	Label      *Label      `json:"label"` // missing if the label was deleted from the repository
	Assignee   *User       `json:"assignee"`
	Milestone  planned     `json:"milestone,omitzero"`
	Type       planned     `json:"type,omitzero"`
	Changes    Changes     `json:"changes"`
	Repository *Repository `json:"repository"`
	Sender     User        `json:"sender"`
	// PullRequest is set instead of Issue in a body from GitHub. ParseIssue moves it there.
	PullRequest *Issue `json:"pull_request"`
	// Comment, Review and Thread are set if the body belongs to a delivery of a comment or a review.
	// GitHub does not sign the header with the event's name, so an attacker could send such a body
	// as an `issues` delivery.
	Comment *struct{} `json:"comment"`
	Review  *struct{} `json:"review"`
	Thread  *struct{} `json:"thread"`
	// Installation is set if the webhook belongs to a GitHub App.
	Installation *struct{} `json:"installation"`

	// partial says that only the action or the status is reported: Issue is no snapshot.
	partial bool
	// status is the issue's status on the hook's project; nil if it is not reported.
	status *mirror.Status
	// revisions is set if the delivery is about the edit or the deletion of a comment.
	revisions *provider.Revisions
	// comment or dependency is set if the delivery is about that, and not about the issue itself.
	comment    *provider.Comment
	dependency *DependencyDelivery
	// formerID is the id of the issue's card, if that was migrated (FormerCards).
	formerID string
}

// Gone reports whether the issue has left the repository.
func (d *IssueDelivery) Gone() bool {
	return d.Action == actionDeleted || d.Action == actionTransferred
}

// Issue is the snapshot of the issue. Some deliveries have no State, Labels or
// Assignees. That does not mean that they are empty.
type Issue struct {
	NodeID    string             `json:"node_id"` // the id in GraphQL
	Number    int64              `json:"number"`
	Title     string             `json:"title"`
	Body      string             `json:"body"` // null is read as ""
	State     string             `json:"state"`
	Labels    boundedList[Label] `json:"labels"`
	Assignees boundedList[User]  `json:"assignees"`
	User      User               `json:"user"`
	CreatedAt time.Time          `json:"created_at"`
	UpdatedAt time.Time          `json:"updated_at"`
	ClosedAt  time.Time          `json:"closed_at"`
	// StateReason says why the issue was closed, such as completed or not_planned.
	StateReason string                  `json:"state_reason,omitempty"`
	Milestone   provider.Field[planned] `json:"milestone,omitzero"`
	Type        provider.Field[planned] `json:"type,omitzero"`
	FieldValues boundedList[fieldValue] `json:"issue_field_values,omitzero"`
	Locked      *bool                   `json:"locked,omitempty"`
	LockReason  string                  `json:"active_lock_reason,omitempty"`
	// Association is how the author, not the sender, is related to the repository.
	Association string `json:"author_association"`
	// PullRequest is set if it is one.
	PullRequest *struct{} `json:"pull_request"`

	// pull has the rest of a pull request, if that is known.
	pull *provider.OwnPull
}

// boundedList is a list of which only the first entries are read: as many as a card can
// have, and one more, which shows that the list is too long.
type boundedList[T any] []T

var errRepeatedList = errors.New("a list appears twice")

// UnmarshalJSON implements json.Unmarshaler. It refuses a key that appears twice,
// because each appearance would take as much memory.
func (f *boundedList[T]) UnmarshalJSON(data []byte) error {
	if *f != nil {
		return errRepeatedList
	}
	var read *[max(tracker.LabelsMax, tracker.AssigneesMax) + 1]*T // encoding/json ignores entries that don't fit into the array
	if err := json.Unmarshal(data, &read); err != nil || read == nil {
		return err
	}
	*f = boundedList[T]{}
	for _, v := range read {
		if v != nil {
			*f = append(*f, *v)
		}
	}
	return nil
}

// Label is a label of a repository. Its id stays the same when it is renamed.
type Label struct {
	ID   int64  `json:"id"`
	Name string `json:"name"`
}

// User is a GitHub account. Its Type is "User", "Bot" or "Organization".
type User struct {
	ID    int64  `json:"id"`
	Login string `json:"login"`
	Type  string `json:"type"`
}

func (u *User) isBot() bool { return u.Type == typeBot }

const typeBot = "Bot"

// Repository is the issue's repository. Its id stays the same when it is renamed.
type Repository struct {
	ID       int64  `json:"id"`
	FullName string `json:"full_name"`
	HTMLURL  string `json:"html_url"`
	Private  bool   `json:"private"`
}

// Changes has the old texts of an `edited` delivery. OldIssue is set if the issue was
// transferred here from another repository.
type Changes struct {
	Title    *OldText  `json:"title"`
	Body     *OldText  `json:"body"`
	OldIssue *struct{} `json:"old_issue"`
}

// OldText is a text before it was edited.
type OldText struct {
	From string `json:"from"`
}

// InputError says that the body is not a valid delivery. It names the field, but does
// not contain its value.
type InputError struct{ Message string }

func (e *InputError) Error() string { return e.Message }

// ErrUnused says that cards don't need this delivery. Such deliveries may lack fields
// that others have, so they are not checked.
var ErrUnused = errors.New("the delivery's action is not used")

// ParseIssue decodes the body of an `issues` or `pull_request` delivery.
func ParseIssue(body []byte) (*IssueDelivery, error) {
	var d IssueDelivery
	err := json.Unmarshal(body, &d)
	switch {
	case !utf8.Valid(body):
		return nil, &InputError{"the body is not UTF-8"}
	case err != nil:
		err = jsonError(err)
	case d.Issue == nil && d.PullRequest != nil:
		d.Issue, d.PullRequest = d.PullRequest, nil
		d.Issue.PullRequest = &struct{}{}
		if !used(d.Action) && d.Action != actionMilestoned && d.Action != actionDemilestoned { // there are many, such as one for each push
			return nil, ErrUnused
		}
		fallthrough
	default:
		err = d.check()
	}
	if err != nil {
		var only struct {
			Action string `json:"action"`
		}
		if json.Unmarshal(body, &only) == nil && only.Action != "" && !used(only.Action) {
			return nil, ErrUnused
		}
		return nil, err
	}
	if d.Comment != nil || d.Review != nil || d.Thread != nil {
		return nil, ErrUnused
	}
	d.clean()
	return &d, nil
}

func (d *IssueDelivery) check() error {
	what := "issue"
	if d.Issue != nil && d.Issue.PullRequest != nil {
		what = "pull_request"
	}
	switch {
	case d.Action == "":
		return &InputError{"action: is missing"}
	case d.Issue == nil || d.Issue.Number <= 0:
		return &InputError{what + ".number: is missing"}
	case d.Repository == nil || d.Repository.ID <= 0:
		return &InputError{"repository.id: is missing"}
	case d.Issue.UpdatedAt.IsZero():
		return &InputError{what + ".updated_at: is missing"}
	case d.Issue.State != "" && d.Issue.State != stateOpen && d.Issue.State != stateClosed:
		return &InputError{what + ".state: must be open or closed"}
	case d.Sender.Login == "":
		return &InputError{"sender.login: is missing"}
	}
	return d.fits()
}

// fits returns an error if no card can have what the issue has. Comparing thousands of long labels
// would keep a core busy for minutes.
func (d *IssueDelivery) fits() error {
	card := tracker.Card{Title: d.Issue.Title, Body: d.Issue.Body, External: d.external()}
	for _, l := range d.Issue.Labels {
		card.Labels = append(card.Labels, l.Name)
	}
	for _, a := range d.Issue.Assignees {
		card.Assignees = append(card.Assignees, a.Login)
	}
	return card.Validate()
}

func (d *IssueDelivery) external() *tracker.External {
	r, i, path := d.Repository, d.Issue, "issues"
	if i.PullRequest != nil {
		path = "pull"
	}
	return &tracker.External{Provider: Provider, Repo: r.FullName, Number: i.Number, URL: fmt.Sprintf("%s/%s/%d", r.HTMLURL, path, i.Number), PullRequest: i.PullRequest != nil}
}

// clean replaces control characters in titles and names. The API refuses control
// characters, so such a label or assignee could not be removed.
func (d *IssueDelivery) clean() {
	lines := []*string{&d.Issue.Title}
	for i := range d.Issue.Labels {
		lines = append(lines, &d.Issue.Labels[i].Name)
	}
	for i := range d.Issue.Assignees {
		lines = append(lines, &d.Issue.Assignees[i].Login)
	}
	if d.Label != nil {
		lines = append(lines, &d.Label.Name)
	}
	if d.Assignee != nil {
		lines = append(lines, &d.Assignee.Login)
	}
	for _, s := range lines {
		*s = mirror.Clean(*s)
	}
}

func jsonError(err error) error {
	if typ, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && typ.Field != "" {
		return &InputError{fmt.Sprintf("%s: must not be a JSON %s", typ.Field, kindOf(typ.Value))}
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return &InputError{fmt.Sprintf("the body is not JSON: byte %d", syntax.Offset)}
	}
	return &InputError{"the body is not a JSON object of the expected form"}
}

// kindOf returns the JSON type from UnmarshalTypeError.Value, which can also contain
// the value, as in "number 7".
func kindOf(v string) string {
	kind, _, _ := strings.Cut(v, " ")
	return kind
}

// CardID returns the id of the issue's card. It is a UUIDv5 of the host, the
// repository's id and the issue's number, so it stays the same when the repository is
// renamed, and changes when the repository is deleted and created again.
func (d *IssueDelivery) CardID(tenantID string) string {
	if d.formerID != "" {
		return d.formerID
	}
	return cardID(tenantID, d.Repository.HTMLURL, d.Repository.ID, d.Issue.Number)
}

func cardID(tenantID, repositoryURL string, repositoryID, number int64) string {
	name := fmt.Sprintf("%s\x00%s\x00%s\x00%d\x00%d", tenantID, Provider, trigger.HostOf(repositoryURL), repositoryID, number)
	return uuid.NewSHA1(provider.CardNamespace, []byte(name)).String()
}

// actionTime returns the second in which a delivery's action happened. The delivery's
// snapshot can be later than its action, and so can its id, so it is the earlier of the
// two. updated is zero if the delivery has no such time.
func actionTime(deliveryID string, updated time.Time) time.Time {
	if t := mirror.DeliveryTime(deliveryID); !t.IsZero() && (t.Before(updated) || updated.IsZero()) {
		return t.Truncate(time.Second)
	}
	return updated
}

// ParsePing returns where a ping comes from, the repository or the organization, and which events
// its webhook sends. Both are empty if the body does not tell.
func ParsePing(body []byte) (from string, events []string) {
	var d struct {
		Repository   Repository `json:"repository"`
		Organization struct {
			Login string `json:"login"`
		} `json:"organization"`
		Hook struct {
			Events []string `json:"events"`
		} `json:"hook"`
	}
	if json.Unmarshal(body, &d) != nil {
		return "", nil
	}
	return cmp.Or(d.Repository.FullName, d.Organization.Login), d.Hook.Events
}

// envelope is what the deliveries of a repository have in common.
type envelope struct {
	Action       string      `json:"action"`
	Repository   *Repository `json:"repository"`
	Sender       User        `json:"sender"`
	Installation *struct{}   `json:"installation"`
}

// snapshot returns a delivery for Merge that shows an issue without reporting a change of it.
func (e *envelope) snapshot(issue *Issue) (*IssueDelivery, error) {
	d := &IssueDelivery{Action: e.Action, Issue: issue, Repository: e.Repository, Sender: e.Sender, Installation: e.Installation}
	if err := d.check(); err != nil {
		return nil, err
	}
	d.clean()
	return d, nil
}

// decode decodes the body of a delivery. Its error is an *InputError.
func decode(body []byte, into any) error {
	if !utf8.Valid(body) {
		return &InputError{"the body is not UTF-8"}
	}
	if err := json.Unmarshal(body, into); err != nil {
		return jsonError(err)
	}
	return nil
}

// repositoryOf returns a repository from the API as deliveries have it.
func repositoryOf(r *githubapi.Repository) *Repository {
	return &Repository{ID: r.ID, FullName: r.FullName, HTMLURL: r.HTMLURL, Private: r.Private}
}

// userOf returns an account from the API as deliveries have it, without its id.
func userOf(a githubapi.Account) User {
	if a.Bot {
		return User{Login: a.Login, Type: typeBot}
	}
	return User{Login: a.Login}
}
