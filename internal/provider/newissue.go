package provider

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/marker"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Opener opens issues for create.issue. An issue has the draft's Key as its id, or MarkedBody as its body.
type Opener interface {
	// OpenIssue creates the labels that are missing, and opens the issue. If the tracker has dropped a part of
	// the draft, it returns the issue with the error of CheckOpened.
	OpenIssue(ctx context.Context, draft *trigger.NewIssue) (*tracker.External, error)
	// FindIssue returns the issue after a response of OpenIssue was lost; nil if there is none. Anybody can copy
	// a body, so the oldest one counts.
	FindIssue(ctx context.Context, draft *trigger.NewIssue) (*tracker.External, error)
}

// CheckOpened returns an error if a new issue lacks labels or assignees of its draft. GitHub and Gitea drop them
// silently if the token's account has no write access.
func CheckOpened(draft *trigger.NewIssue, number int64, labels, assignees []string) error {
	var dropped []string
	for _, name := range draft.Labels {
		if !tracker.ContainsFold(labels, name) {
			dropped = append(dropped, fmt.Sprintf("the label %q", name))
		}
	}
	for _, login := range draft.Assignees {
		if !slices.ContainsFunc(assignees, func(have string) bool { return strings.EqualFold(address.Login(have), address.Login(login)) }) {
			dropped = append(dropped, fmt.Sprintf("the assignee %q", login))
		}
	}
	if dropped == nil {
		return nil
	}
	return &trigger.LaunchError{Permanent: true, Definite: true, Message: fmt.Sprintf(
		"%s#%d was opened without %s: give the token's account write access, and complete the issue by hand. A retry opens no second issue",
		draft.Repository, number, strings.Join(dropped, ", "))}
}

// MarkedBody returns the body of a new issue with a hidden last line that identifies it.
func MarkedBody(draft *trigger.NewIssue) string {
	return strings.TrimSpace(draft.Body + "\n\n" + Marker(draft.Key))
}

// IssueKey returns the NewIssue.Key that an issue has if triggerd has opened it; "" if it certainly has not.
func IssueKey(i *Issue) string {
	if uuid.Validate(i.ID) == nil {
		return i.ID
	}
	_, key := marker.CutFromIssue(i.Body)
	return key
}

// IssueReceipt returns the id of the receipt whose ResourceID is the row that opens the issue with a key.
func IssueReceipt(key string) string { return "opened/" + key }

// StatusOf returns the id of the status for which a column stands; "" if there is none.
func (c Conn) StatusOf(ctx context.Context, column string) (string, error) {
	follow, err := c.Follow(ctx)
	if err != nil || column == "" {
		return "", err
	}
	for _, s := range follow.Statuses {
		if s.Column == column {
			return s.ID, nil
		}
	}
	return "", nil
}
