package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// versionScanMax is how many entries of the audit log one request for versions examines.
	versionScanMax = 2048
	// versionBatch is how many of them are read at once.
	versionBatch = 32
)

// SubscriptionVersion is an earlier version of a trigger.
type SubscriptionVersion struct {
	Revision  int64                    `json:"revision"`
	ChangedBy string                   `json:"changed_by,omitempty" doc:"who saved this version"`
	ChangedAt time.Time                `json:"changed_at"`
	Spec      trigger.SubscriptionSpec `json:"spec" doc:"the trigger's fields, with its current value of disabled"`
}

func (a *API) registerVersions(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/subscriptions/{name}/versions", func(ctx context.Context, in *struct {
		ResourceInput
		PageInput
	},
	) (*one[Page[SubscriptionVersion]], error) {
		sub, err := a.Store.Subscriptions().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		if !mayEditTrigger(ctx, sub) {
			return nil, huma.Error403Forbidden("only those who may edit the trigger see its earlier versions")
		}
		page, err := a.versions(ctx, sub, &in.PageInput)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Page[SubscriptionVersion]]{page}, nil
	}, named("list-subscription-versions", "List the trigger's earlier versions that the audit log has, newest first. Even an empty page may have a next one. For those who may edit the trigger."),
		notForViewers)
}

// notForViewers marks a reading operation whose handler rejects viewers.
func notForViewers(o *huma.Operation) { mark(o, "not_for_viewers", true) }

func (a *API) versions(ctx context.Context, sub *trigger.Subscription, in *PageInput) (page Page[SubscriptionVersion], err error) {
	const cursorFormat = "%q %d %q"
	list := "versions/" + sub.ID
	cursor, err := readCursor(list, in.After)
	if err != nil {
		return page, err
	}
	s := versionScan{sub: sub, limit: in.Limit, items: []SubscriptionVersion{}, revision: math.MaxInt64, digest: versionDigest(config.Shown(sub.SubscriptionSpec))}
	s.skipTo(sub.ChangedAt)
	if cursor != "" {
		if _, err := fmt.Sscanf(cursor, cursorFormat, &s.after, &s.revision, &s.digest); err != nil {
			return page, errCursor()
		}
	}
	more, err := s.read(ctx, a.Store.Audit())
	page.Items = s.items
	if more {
		page.Next = newCursor(list, fmt.Sprintf(cursorFormat, s.after, s.revision, s.digest))
	}
	return page, err
}

// versionScan reads a trigger's states from the audit log, newest first. The log has no index by object, but each
// state says when it was saved. So the scan skips the entries between two edits.
type versionScan struct {
	sub   *trigger.Subscription
	limit int
	items []SubscriptionVersion
	// after is the place in the log. revision and digest are those of the oldest state that was seen.
	after    string
	revision int64
	digest   string
}

// read fills a page, and reports whether there may be more.
func (s *versionScan) read(ctx context.Context, log trigger.Table[trigger.AuditEntry]) (more bool, err error) {
	for range versionScanMax / versionBatch {
		if min(s.revision, s.sub.Revision) == 1 {
			return false, nil
		}
		entries, err := log.Page(ctx, s.sub.TenantID, s.after, versionBatch)
		if err != nil {
			return false, err
		}
		for i := range entries {
			var savedAt time.Time
			for _, state := range statesIn(&entries[i], s.sub.ID) {
				if !s.add(state) {
					return true, nil
				}
				savedAt = state.ChangedAt
			}
			s.after = max(s.after, entries[i].ID)
			s.skipTo(savedAt)
		}
		if len(entries) < versionBatch {
			return false, nil
		}
	}
	return true, nil
}

// skipTo skips the calls that began after a state was saved.
func (s *versionScan) skipTo(savedAt time.Time) {
	if !savedAt.IsZero() {
		s.after = max(s.after, trigger.AuditPlace(savedAt.Add(time.Second))) // the store's clock may have been adjusted
	}
}

// add lists a state if it differs from the next newer one. It returns false if the page has no room.
func (s *versionScan) add(state *Subscription) bool {
	if state.Revision >= s.revision {
		return true
	}
	version := SubscriptionVersion{state.Revision, state.ChangedBy, cmp.Or(state.ChangedAt, state.UpdatedAt), state.SubscriptionSpec}
	version.Spec.Disabled = s.sub.Disabled
	digest := versionDigest(version.Spec)
	switch {
	case digest != s.digest && len(s.items) == s.limit:
		return false
	case digest != s.digest:
		s.items = append(s.items, version)
	case len(s.items) > 0: // the newer state came from a pause or the like, so this one names the author
		s.items[len(s.items)-1] = version
	}
	s.revision = state.Revision
	s.digest = digest
	return true
}

// statesIn returns a trigger as it was after and before a call. A pause and a truncated entry have neither.
func statesIn(e *trigger.AuditEntry, id string) (states []*Subscription) {
	for _, c := range e.Changes {
		if c.Kind != config.Subscriptions.Name || c.ID != id {
			continue
		}
		for _, text := range []string{c.After, c.Before} {
			var state Subscription
			if json.Unmarshal([]byte(text), &state) == nil && state.Revision > 0 {
				states = append(states, &state)
			}
		}
	}
	return states
}

func versionDigest(spec trigger.SubscriptionSpec) string {
	sum := sha256.Sum256([]byte(asJSON(spec)))
	return hex.EncodeToString(sum[:8])
}
