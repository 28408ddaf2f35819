package web

import (
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
)

// trackerChoice is another tracker than GitHub that people can connect.
type trackerChoice struct {
	provider.Guide
	Name, Title string
	// HasClient is set if it can have a token, and HasServer if it has a default server.
	HasClient, HasServer bool
	// HasPulls is set if it hosts pull requests.
	HasPulls bool
}

func choiceOf(p provider.Provider) trackerChoice {
	info := p.Info()
	_, hasClient := p.(provider.Tracker)
	return trackerChoice{Guide: provider.GuideOf(p), Name: info.Name, Title: info.Title, HasClient: hasClient, HasServer: info.Server != "", HasPulls: info.Pulls}
}

// Trackers returns the other trackers than GitHub.
func (*connecting) Trackers() (all []trackerChoice) {
	for _, p := range providers.Connectable() {
		all = append(all, choiceOf(p))
	}
	return all
}

// connectTracker asks which issues of another tracker than GitHub should become cards.
func (p *Pages) connectTracker(c *call) (*page, error) {
	t, _ := providers.ConnectableNamed(c.PathValue("provider"))
	if t == nil {
		return errorPage(http.StatusNotFound, "there is no such tracker"), nil
	}
	choice := choiceOf(t)
	return &page{Template: "connect-tracker", Title: "Connect " + choice.Title, Main: "page narrow", Data: map[string]any{"Tracker": choice, "Board": c.FormValue("board")}}, nil
}

func (p *Pages) connectTrackerSave(c *call) (string, error) {
	if err := c.checkRetyped("token"); err != nil {
		return "", err
	}
	f := c.PostForm
	body := api.TrackerBody{
		Provider: c.PathValue("provider"), Follow: list(f.Get("follow")), Server: strings.TrimSpace(f.Get("server")), Token: f.Get("token"),
		Board: typedName(f.Get("board")), Columns: columnNames(f.Get("columns")), Address: p.server(c), PullRequests: f.Has("pull_requests"),
		ImportClosed: f.Has("import_closed"), Minimal: f.Has("minimal"),
	}
	var made api.Connected
	if err := c.api.Post(c.Context(), c.path("connect"), body, &made); err != nil {
		return "", atFollow(err)
	}
	return p.showConnected(c, &made)
}
