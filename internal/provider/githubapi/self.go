package githubapi

import (
	"context"
	"net/http"
)

// AppInfo is what GitHub says of an App.
type AppInfo struct {
	Name string `json:"name"`
	URL  string `json:"html_url"`
	// Webhook is where its webhooks are sent; "" if it has no webhook.
	Webhook string `json:"-"`
}

// Info returns what GitHub says of the App.
func (a *App) Info(ctx context.Context) (*AppInfo, error) {
	info, err := get[AppInfo](ctx, a.self, "app")
	if err != nil {
		return nil, err
	}
	config, err := get[webhookConfig](ctx, a.self, "app/hook/config")
	if isNotFound(err) {
		return &info, nil
	}
	info.Webhook = config.URL
	return &info, err
}

// SetWebhook sets where the App's webhooks are sent, and what they are signed with.
func (a *App) SetWebhook(ctx context.Context, url, secret string) error {
	_, _, err := do[struct{}](ctx, a.self, answerMaxBytes, http.MethodPatch, "app/hook/config",
		&webhookConfig{URL: url, ContentType: "json", InsecureSSL: "0", Secret: secret})
	return err
}

// LatestDelivery returns how the latest delivery of the App's webhooks went; the zero Delivery if there
// was none.
func (a *App) LatestDelivery(ctx context.Context) (Delivery, error) {
	return latestDelivery(ctx, a.self, "app/hook")
}
