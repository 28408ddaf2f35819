package web

import (
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
)

// versionList is a page of a trigger's earlier versions.
type versionList struct {
	Rows []versionRow
	// Older is the address of the next page, if there is one.
	Older  string
	Failed bool
}

type versionRow struct {
	api.SubscriptionVersion
	Sentence template.HTML
	// Edits says what has changed since.
	Edits string
	// Link loads the version into the editor.
	Link string
}

// versions reads the page of versions that the address names.
func (c *call) versions(name string) (page api.Page[api.SubscriptionVersion], err error) {
	query := url.Values{"after": {c.URL.Query().Get("versions")}, "limit": {"10"}}
	_, err = c.api.Get(c.Context(), c.path("subscriptions", name, "versions"), query, &page)
	return page, err
}

// versionList is empty for a visitor who may not edit the trigger.
func (c *call) versionList(d *triggerPage) (list versionList) {
	page, err := c.versions(d.Name)
	if err != nil {
		return versionList{Failed: !isStatus(err, http.StatusForbidden)}
	}
	for _, v := range page.Items {
		query := url.Values{"version": {strconv.FormatInt(v.Revision, 10)}, "versions": c.URL.Query()["versions"]}
		if v.ChangedBy != "" {
			v.ChangedBy = c.who(v.ChangedBy)
		}
		sentence := styled(d.Vocabulary.Rule(&v.Spec).Sentence()).html()
		edits := editsBetween(shownFields(v.Spec, c.names()), shownFields(d.Stored.SubscriptionSpec, c.names()), editor.FieldLabel)
		list.Rows = append(list.Rows, versionRow{v, sentence, inParentheses(edits), d.At + "?" + query.Encode()})
	}
	if page.Next != "" {
		list.Older = d.At + "?versions=" + url.QueryEscape(page.Next)
	}
	return list
}

// loadVersion makes an earlier version the draft. Nothing changes until the visitor saves it.
func (d *triggerPage) loadVersion(c *call) error {
	page, err := c.versions(d.Name)
	if err != nil {
		return err
	}
	wanted := c.URL.Query().Get("version")
	i := slices.IndexFunc(page.Items, func(v api.SubscriptionVersion) bool { return strconv.FormatInt(v.Revision, 10) == wanted })
	if i < 0 {
		return &client.Error{Status: http.StatusNotFound, Problem: true, Detail: httpcall.NotFound}
	}
	d.Loaded = &page.Items[i]
	d.Template = nil
	d.Draft = editor.DraftFrom(d.Loaded.Spec)
	return nil
}
