package githubsync

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ItemDelivery is the content of a `projects_v2_item` delivery. It names the issue only by ids, so
// the caller has to ask GitHub for the item.
type ItemDelivery struct {
	Action string
	// ItemID, ProjectID, ContentID and FieldID are ids of GraphQL. ContentID is that of the issue or
	// pull request. FieldID is empty unless a field was changed.
	ItemID, ProjectID, ContentID, FieldID string
	Sender                                User

	from, to  string // ids of the options
	toKnown   bool   // older servers don't report the values
	updatedAt time.Time
}

// These are the actions of items that differ from those of issues.
const (
	actionCreated   = "created"
	actionConverted = "converted" // a draft has become an issue
	actionArchived  = "archived"
	actionRestored  = "restored"
)

// ParseItem decodes the body of a `projects_v2_item` delivery. It returns ErrUnused for drafts, and
// for changes that can't be one of the status.
func ParseItem(body []byte) (*ItemDelivery, error) {
	var b struct {
		Action string `json:"action"`
		Item   struct {
			ID          string    `json:"node_id"`
			ProjectID   string    `json:"project_node_id"`
			ContentID   string    `json:"content_node_id"`
			ContentType string    `json:"content_type"`
			UpdatedAt   time.Time `json:"updated_at"`
		} `json:"projects_v2_item"`
		Changes struct {
			Field struct {
				ID   string          `json:"field_node_id"`
				Type string          `json:"field_type"`
				From json.RawMessage `json:"from"`
				To   json.RawMessage `json:"to"`
			} `json:"field_value"`
		} `json:"changes"`
		Sender User `json:"sender"`
	}
	if err := decode(body, &b); err != nil {
		return nil, err
	}
	used := []string{actionCreated, actionConverted, actionEdited, actionArchived, actionRestored, actionDeleted}
	switch {
	case b.Action == "":
		return nil, &InputError{"action: is missing"}
	case !slices.Contains(used, b.Action), b.Item.ContentType == "DraftIssue", b.Action == actionEdited && b.Changes.Field.Type != "single_select":
		return nil, ErrUnused
	case b.Item.ID == "":
		return nil, &InputError{"projects_v2_item.node_id: is missing"}
	case b.Item.ProjectID == "":
		return nil, &InputError{"projects_v2_item.project_node_id: is missing"}
	case b.Item.UpdatedAt.IsZero():
		return nil, &InputError{"projects_v2_item.updated_at: is missing"}
	case b.Sender.Login == "":
		return nil, &InputError{"sender.login: is missing"}
	}
	d := &ItemDelivery{
		Action: b.Action, ItemID: b.Item.ID, ProjectID: b.Item.ProjectID, ContentID: b.Item.ContentID,
		Sender: b.Sender, updatedAt: b.Item.UpdatedAt,
	}
	if b.Action == actionEdited {
		d.FieldID = b.Changes.Field.ID
		d.from, _ = optionID(b.Changes.Field.From)
		d.to, d.toKnown = optionID(b.Changes.Field.To)
	}
	return d, nil
}

// optionID returns the id of an option of a field, which may be null.
func optionID(raw json.RawMessage) (id string, ok bool) {
	var option struct {
		ID string `json:"id"`
	}
	if raw == nil || json.Unmarshal(raw, &option) != nil {
		return "", false
	}
	return option.ID, true
}

// Concerns reports whether the delivery is about the status of an item on the hook's project.
func (d *ItemDelivery) Concerns(f *trigger.HookFollow) bool {
	return f != nil && d.ProjectID == f.ProjectID && (d.FieldID == "" || d.FieldID == f.StatusFieldID)
}

// For returns the delivery for the item's issue, for Merge. item is what GitHub says of the item, and
// server the address of the hook's server.
func (d *ItemDelivery) For(item *githubapi.Item, server string) *IssueDelivery {
	out := &IssueDelivery{
		Action: actionStatus, Issue: &Issue{Number: item.Number, UpdatedAt: d.updatedAt}, Sender: d.Sender, partial: true,
		Repository: &Repository{ID: item.RepositoryID, FullName: item.Repository, HTMLURL: server + "/" + item.Repository},
	}
	switch {
	case d.Action == actionArchived:
		out.status = &mirror.Status{}
	case d.Action == actionDeleted:
		out.status, out.Issue.UpdatedAt = &mirror.Status{}, time.Time{} // that time is of the last change before
	case d.toKnown:
		out.status = &mirror.Status{ID: d.to, Was: d.from, OnProject: true}
	default:
		out.Action, out.status = "", statusOf(item)
	}
	return out
}

// statusOf returns the status that an item has. item is nil if the issue is not on the project.
func statusOf(item *githubapi.Item) *mirror.Status {
	if item == nil {
		return &mirror.Status{}
	}
	s := &mirror.Status{At: item.UpdatedAt, SetAt: item.StatusAt, OnProject: !item.Archived}
	if s.OnProject {
		s.ID = item.StatusID
	}
	if item.StatusAt.After(s.At) {
		s.At = item.StatusAt
	}
	return s
}
