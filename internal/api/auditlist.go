package api

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// auditScanMax is how many entries one request examines. Only time is indexed, because a further index
	// would slow down every change.
	auditScanMax = 20_000
	// auditBatchMax is how many entries are read at once.
	auditBatchMax = 256
	// listedBulksMax is how many overlapping bulk decisions fit in a cursor. A further one may be listed twice.
	listedBulksMax = 12
)

// AuditInput selects a page of an audit log.
type AuditInput struct {
	PageInput
	Person string `query:"person" maxLength:"255" doc:"only calls with this token_name, ignoring case"`
	Object string `query:"object" maxLength:"400" doc:"only calls that changed this, or tried to: a name or id such as ship or work-7, a kind such as trigger, or both, as in trigger/ship"`
	Since  string `query:"since" maxLength:"63" doc:"only calls from this time on: an age such as 7d, a date, or a time such as 2027-03-31T09:00:00Z. The default zone is UTC"`
	Until  string `query:"until" maxLength:"63" doc:"only calls up to this time, written like since. A date includes its day"`
	Steps  string `query:"steps" enum:"true,false" doc:"true lists each call of a bulk decision, and false only each person's latest. The default is true, or false with a filter"`
}

// listsSteps is true for a request that version 0.5.0 accepts, so that a copy of the log stays complete.
func (in *AuditInput) listsSteps() bool {
	if in.Steps != "" {
		return in.Steps == "true"
	}
	return in.Person+in.Object+in.Since+in.Until == ""
}

func (a *API) registerAudit(api *routeTable) {
	const paging = " With a filter, even an empty page may have a next one. For admins."
	onGet(api, "/v1/audit", func(ctx context.Context, in *struct{ AuditInput }) (*one[Page[AuditEntry]], error) {
		return a.auditList(ctx, "", &in.AuditInput)
	}, named("list-fleet-audit", "List the audit log of the installation, newest first: tokens, pauses of all tenants, and tenants that were created, renamed or deleted."+paging), forAdmins)
	onGet(api, "/v1/tenants/{tenant}/audit", func(ctx context.Context, in *struct {
		TenantInput
		AuditInput
	},
	) (*one[Page[AuditEntry]], error) {
		return a.auditList(ctx, in.Tenant, &in.AuditInput)
	}, named("list-audit", "List the tenant's audit log, newest first."+paging), forAdmins)
}

func (a *API) auditList(ctx context.Context, tenantID string, in *AuditInput) (*one[Page[AuditEntry]], error) {
	filter, err := newAuditFilter(in, a.Store.Now())
	if err != nil {
		return nil, a.fail(err)
	}
	list := "audit/" + tenantID
	key, err := readCursor(list, in.After)
	if err != nil {
		return nil, a.fail(err)
	}
	after, bulks, _ := strings.Cut(key, " ")
	if !filter.until.IsZero() {
		after = max(after, trigger.AuditPlace(filter.until))
	}
	scan := auditScan{filter: filter, steps: in.listsSteps(), after: after, listedBulks: strings.Fields(bulks)}
	items, more, err := scan.read(ctx, a.Store.Audit(), tenantID, in.Limit)
	if err != nil {
		return nil, a.fail(err)
	}
	page := Page[AuditEntry]{Items: items}
	if more {
		page.Next = newCursor(list, strings.Join(append([]string{scan.after}, scan.listedBulks...), " "))
	}
	return &one[Page[AuditEntry]]{page}, nil
}

// auditScan reads an audit log, newest first. Its cursor consists of after and listedBulks.
type auditScan struct {
	filter auditFilter
	steps  bool
	// after is the id of the last entry that was examined.
	after string
	// listedBulks has the bulkKey of the decisions that were listed last. Their earlier calls are skipped.
	listedBulks []string
}

func (s *auditScan) read(ctx context.Context, log trigger.Table[trigger.AuditEntry], tenantID string, limit int) (items []AuditEntry, more bool, err error) {
	items = []AuditEntry{}
	room := tracker.PageBytes
	batch := min(limit+1, pageStep)
	for scanned := 0; scanned < auditScanMax; batch = min(2*batch, auditBatchMax) {
		entries, err := log.Page(ctx, tenantID, s.after, batch)
		if err != nil {
			return nil, false, err
		}
		for i := range entries {
			e := &entries[i]
			if e.At.Before(s.filter.since) {
				return items, false, nil
			}
			bulk := s.bulkKey(e)
			if s.filter.matches(e) && !slices.Contains(s.listedBulks, bulk) {
				if len(items) == limit || room <= 0 {
					return items, true, nil
				}
				items = append(items, newAuditEntry(e))
				room -= sizeOf(e)
				s.noteListed(bulk)
			}
			s.after = e.ID
		}
		if len(entries) < batch {
			return items, false, nil
		}
		scanned += batch
	}
	return items, true, nil
}

// bulkKey identifies one person's calls for one bulk decision. It is "" for an entry that is always listed.
func (s *auditScan) bulkKey(e *trigger.AuditEntry) string {
	if s.steps || len(e.Changes) != 1 || e.Changes[0].Kind != "bulk" {
		return ""
	}
	sum := sha256.Sum256([]byte(e.Changes[0].ID + " " + e.TokenName))
	return hex.EncodeToString(sum[:6])
}

func (s *auditScan) noteListed(bulk string) {
	if bulk != "" {
		s.listedBulks = append(s.listedBulks, bulk)
		s.listedBulks = s.listedBulks[max(0, len(s.listedBulks)-listedBulksMax):]
	}
}
