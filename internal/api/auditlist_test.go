package api

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// auditLines reads acme's log in pages of one entry, and returns "person: object" for each.
func (b *bundle) auditLines(t *testing.T, query string) (lines []string) {
	t.Helper()
	admin := b.token(t, "")
	var page Page[AuditEntry]
	for more := true; more; more = page.Next != "" {
		page = body[Page[AuditEntry]](t, b.get(t, admin, "/v1/tenants/acme/audit?limit=1&after="+page.Next+"&"+query), http.StatusOK)
		for _, e := range page.Items {
			lines = append(lines, e.TokenName+": "+e.Changes[0].Name)
		}
	}
	return lines
}

func TestAuditFilters(t *testing.T) {
	t.Parallel()
	b := setup(t)
	day := b.Mem.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -10)
	enter := func(hours int, who string, c change) {
		at := day.Add(time.Duration(hours) * time.Hour)
		e := trigger.AuditEntry{TenantID: "acme", ID: trigger.AuditID(at), Revision: 1, At: at, TokenName: who, AuditEnd: auditEnd(http.StatusOK, []change{c})}
		require.NoError(t, b.Mem.Audit().Save(t.Context(), &e))
	}
	enter(0, "Ana", change{Kind: "subscription", ID: "ship~abcdef"})
	enter(9, "cli:bob", change{Kind: "bot", ID: "ship~ghijkl"})
	enter(24, "Ana", change{Kind: "card", ID: "c1", Before: map[string]string{"name": "octo/Hello#1", "body": strings.Repeat("x", auditMaxBytes)}})
	enter(240, "Anabel", change{Kind: "subscription", ID: "shipped~abcdef"})
	const ship, bot, card, shipped = "Ana: ship", "cli:bob: ship", "Ana: octo/Hello#1", "Anabel: shipped"
	date := day.Format(time.DateOnly)
	for query, want := range map[string][]string{
		"person=ana":                           {card, ship},
		"person=bob":                           {bot},
		"object=ship":                          {bot, ship},
		"object=trigger/ship":                  {ship},
		"object=Bot+ship":                      {bot},
		"object=triggers":                      {shipped, ship},
		"object=octo/hello%231":                {card},
		"object=c1":                            {card},
		"object=ship&person=ana":               {ship},
		"object=nothing":                       nil,
		"since=Yesterday&until=now":            {shipped},
		"since=3d":                             {shipped},
		"since=" + date + "&until=" + date:     {bot, ship},
		"since=" + date + "+09:00&until=3d":    {card, bot},
		"until=" + date + "T11:00:00%2B02:00":  {bot, ship},
		"until=" + date + "T08:59:59.999Z":     {ship},
		"until=1900-01-01":                     nil,
		"until=9999-01-01&object=trigger:ship": {ship},
	} {
		require.Equal(t, want, b.auditLines(t, query), query)
	}
	require.True(t, b.get(t, b.token(t, ""), "/v1/audit?since=1d&until=2d").names(t, "query.until"))
}

func TestAuditShowsABulkDecisionOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i := range int64(3) {
		b.rowIn(t, i+1, trigger.StateFailed)
	}
	ana := b.role(t, trigger.RoleEditor, "acme", "ana")
	const at = "/v1/tenants/acme/effects/bulk"
	bulk := b.post(t, ana, at, `{"action":"replay","filter":{"state":"failed"}}`).bulk(t)
	require.Equal(t, []string{"ana: retry of 3 launches (0 applied)"}, b.auditLines(t, "steps=false"))
	run := func(token string) {
		b.post(t, token, at+"/"+bulk.ID+"/run", fmt.Sprintf(`{"digest":%q}`, bulk.Digest)).bulk(t)
	}
	run(ana)
	b.post(t, ana, "/v1/tenants/acme/bots", `{"name":"between","kind":"pull"}`)
	run(ana)
	require.Equal(t, []string{"ana: retry of 3 launches", "ana: between"}, b.auditLines(t, "steps=false"))
	require.Len(t, b.auditLines(t, "person=ana&steps=true"), 4)
	require.Len(t, b.auditLines(t, ""), 4, "as in 0.5.0")
	run(b.role(t, trigger.RoleEditor, "acme", "bob"))
	require.Len(t, b.auditLines(t, "object=bulk"), 2, "another person's call hides nobody")
}

// endlessLog has entries that are numbered from 1.
type endlessLog struct {
	trigger.Table[trigger.AuditEntry]
}

func (endlessLog) Page(_ context.Context, _, after string, limit int) ([]trigger.AuditEntry, error) {
	last, _ := strconv.Atoi(after)
	page := make([]trigger.AuditEntry, limit)
	for i := range page {
		page[i].ID = strconv.Itoa(last + i + 1)
		page[i].TokenName = page[i].ID
	}
	return page, nil
}

func TestAnAuditSearchIsBoundedAndContinues(t *testing.T) {
	t.Parallel()
	scan := auditScan{filter: auditFilter{person: strconv.Itoa(auditScanMax + 1000)}}
	for found := range 2 {
		items, more, err := scan.read(t.Context(), endlessLog{}, "acme", 50)
		require.NoError(t, err)
		require.True(t, more)
		require.Len(t, items, found)
	}
}
