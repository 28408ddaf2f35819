package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tagged is a response whose ETag is the object's revision.
type tagged[T any] struct {
	ETag string `header:"ETag" doc:"the revision, for If-Match"`
	Body T
}

// made is the response to a create.
type made[T any] struct {
	Status   int
	ETag     string `header:"ETag" doc:"the revision, for If-Match"`
	Location string `header:"Location" doc:"the path of the new object"`
	Body     T
}

func etag(rev int64) string { return strconv.Quote(strconv.FormatInt(rev, 10)) }

// resourceTag returns the ETag of a resource. It has the resource's uid, so that a condition
// does not hold for a later resource of the same name.
func resourceTag(v any) string {
	k := trigger.KeyOf(v)
	return strconv.Quote(strconv.FormatInt(k.Revision, 10) + strings.TrimPrefix(k.ID, tracker.NameOf(k.ID)))
}

// MatchInput is the condition of an edit.
type MatchInput struct {
	IfMatch string `header:"If-Match" maxLength:"64" doc:"the ETag that you read, or several; * accepts any revision"`
}

// check returns an error if If-Match has neither the object's ETag nor its revision (412), or if it is
// required and missing (428). It is required if an edit replaces a whole object, because
// that could undo the changes of others.
func (m *MatchInput) check(etag string, required bool) error {
	switch {
	case m.IfMatch == "" && required:
		return huma.NewError(http.StatusPreconditionRequired, "the header If-Match is required: send the ETag that you read, or *")
	case m.any():
		return nil
	}
	rev, _, _ := strings.Cut(strings.Trim(etag, `"`), "~")
	// A proxy that compresses responses may have made the tags weak (W/).
	for tag := range strings.SplitSeq(m.IfMatch, ",") {
		tag = strings.TrimPrefix(strings.TrimSpace(tag), "W/")
		if tag == etag || tag == strconv.Quote(rev) {
			return nil
		}
	}
	return huma.NewError(http.StatusPreconditionFailed, "someone else has changed it in the meantime: read it again and retry")
}

// whoChanged adds to a refusal (412) who changed the resource last, if the newest entries of the
// audit log tell.
func (a *API) whoChanged(ctx context.Context, key trigger.Key, refusal error) error {
	status, ok := errors.AsType[huma.StatusError](refusal)
	if !ok || status.GetStatus() != http.StatusPreconditionFailed {
		return refusal
	}
	entries, err := a.Store.Audit().Page(ctx, key.TenantID, "", auditSearchMax)
	if err != nil {
		return refusal // it says enough
	}
	for i := range entries {
		if slices.ContainsFunc(entries[i].Changes, func(c trigger.Change) bool { return c.ID == key.ID }) {
			who := wording.WhoOn(entries[i].TokenName, display.On(declared.NewNames(ctx, a.Store.Boards(), a.Store, key.TenantID), ""))
			return huma.NewError(http.StatusPreconditionFailed, who+" has changed it since you read it: read it again and retry")
		}
	}
	return refusal
}

// auditSearchMax is how many of the newest entries whoChanged looks at.
const auditSearchMax = 100

// any reports whether any revision is accepted. After a conflict the edit is then retried.
func (m *MatchInput) any() bool { return m.IfMatch == "" || m.IfMatch == "*" }

// retryConflicts calls edit again after each conflict. edit has to read the object and
// check If-Match each time, which fails after a conflict unless any revision is accepted.
func (a *API) retryConflicts(ctx context.Context, edit func() error) error {
	for range retry.Attempts(ctx) {
		switch err := edit(); {
		case err == nil:
			return nil
		case !errors.Is(err, tracker.ErrConflict):
			return a.fail(err)
		}
	}
	return huma.Error409Conflict("too many concurrent edits; retry")
}
