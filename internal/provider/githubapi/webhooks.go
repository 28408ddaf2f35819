package githubapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// Webhook is a webhook of a repository or organization.
type Webhook struct {
	ID     int64
	URL    string
	Active bool
	Events []string
}

// Delivery is how GitHub delivered a webhook.
type Delivery struct {
	// Code is the HTTP status of the answer. Without one it may be 0.
	Code int `json:"status_code"`
	// Status is in GitHub's words: "OK", or what went wrong.
	Status string `json:"status"`
}

// Failed reports whether the webhook did not arrive, or was refused.
func (d Delivery) Failed() bool { return d.Status != "" && d.Code/100 != 2 }

type webhookConfig struct {
	URL         string `json:"url"`
	ContentType string `json:"content_type,omitempty"`
	InsecureSSL string `json:"insecure_ssl,omitempty"`
	Secret      string `json:"secret,omitempty"`
}

// webhook is a Webhook as GitHub wants it.
type webhook struct {
	Name   string        `json:"name,omitempty"`
	Active bool          `json:"active"`
	Events []string      `json:"events"`
	Config webhookConfig `json:"config"`
}

func (h *Webhook) form(secret string) *webhook {
	return &webhook{Active: h.Active, Events: h.Events, Config: webhookConfig{URL: h.URL, ContentType: "json", InsecureSSL: "0", Secret: secret}}
}

// hooksPath returns where the webhooks of a repository (OWNER/NAME) or organization (OWNER) are.
func hooksPath(of string) string {
	if strings.Contains(of, "/") {
		return "repos/" + of + "/hooks"
	}
	return "orgs/" + of + "/hooks"
}

// Webhooks returns the webhooks of a repository (OWNER/NAME) or an organization (OWNER).
func (c *Client) Webhooks(ctx context.Context, of string) ([]Webhook, error) {
	type hook struct {
		ID     int64
		Active bool
		Events [100]string
		Config struct{ URL string }
	}
	var all []Webhook
	err := each(ctx, c, listMaxBytes, hooksPath(of), url.Values{}, func(page *[100]*hook) bool {
		for _, h := range page {
			if h != nil && len(h.Config.URL)+len(strings.Join(h.Events[:], "")) <= 10*elementMax {
				all = append(all, Webhook{ID: h.ID, URL: h.Config.URL, Active: h.Active, Events: some(&h.Events)})
			}
		}
		return len(all) < webhooksMax
	})
	return all, err
}

// webhooksMax is more than a repository or an organization can have.
const webhooksMax = 1000

// some returns the texts that are not empty.
func some(texts *[100]string) (list []string) {
	for _, text := range texts {
		if text != "" {
			list = append(list, text)
		}
	}
	return list
}

// CreateWebhook makes a webhook of a repository (OWNER/NAME) or an organization (OWNER), and returns
// its id.
func (c *Client) CreateWebhook(ctx context.Context, of string, hook Webhook, secret string) (id int64, err error) {
	form := hook.form(secret)
	form.Name = "web"
	made, _, err := do[struct{ ID int64 }](ctx, c, listMaxBytes, http.MethodPost, hooksPath(of), form)
	return made.ID, err
}

// LatestDelivery returns how the latest delivery of a webhook went; the zero Delivery if there was none.
func (c *Client) LatestDelivery(ctx context.Context, of string, id int64) (Delivery, error) {
	return latestDelivery(ctx, c, fmt.Sprintf("%s/%d", hooksPath(of), id))
}

func latestDelivery(ctx context.Context, c *Client, webhook string) (Delivery, error) {
	latest, _, err := do[[1]Delivery](ctx, c, answerMaxBytes, http.MethodGet, webhook+"/deliveries?per_page=1", nil)
	return latest[0], err
}

// PingWebhook has GitHub send a ping, as it does by itself for a new webhook.
func (c *Client) PingWebhook(ctx context.Context, of string, id int64) error {
	_, _, err := do[struct{}](ctx, c, listMaxBytes, http.MethodPost, fmt.Sprintf("%s/%d/pings", hooksPath(of), id), nil)
	return unlessAccepted(err)
}

// UpdateWebhook changes a webhook. GitHub needs the secret again: without it, deliveries are not signed
// any more.
func (c *Client) UpdateWebhook(ctx context.Context, of string, hook Webhook, secret string) error {
	_, _, err := do[struct{}](ctx, c, listMaxBytes, http.MethodPatch, fmt.Sprintf("%s/%d", hooksPath(of), hook.ID), hook.form(secret))
	return unlessAccepted(err)
}
