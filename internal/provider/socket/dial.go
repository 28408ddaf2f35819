package socket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/coder/websocket"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	slackServer = "https://slack.com"
	newToken    = "give the connection a valid app-level token, which begins with xapp- and has the scope connections:write"
)

// remedies says what to do about Slack's error codes and reasons for a disconnect.
var remedies = map[string]string{
	"invalid_auth":           "the token is wrong or was revoked; " + newToken,
	"token_revoked":          "the token was revoked; " + newToken,
	"token_expired":          "the token has expired; " + newToken,
	"not_authed":             newToken,
	"missing_scope":          newToken,
	"account_inactive":       "the app or its workspace was deleted; " + newToken,
	"not_allowed_token_type": "this is another kind of token, such as a bot token (xoxb-); " + newToken,
	"link_disabled":          "turn on Socket Mode in the app's settings",
	"too_many_websockets":    "an app can have 10 connections; stop the other programs that use its tokens",
}

// rejection describes what Slack did, with its code and the remedy.
func rejection(what, code, token string) error {
	return fmt.Errorf("%s %s (%s): %s", slack.Title(), what, redact.Line(code, token), cmp.Or(remedies[code], "it will be retried"))
}

// slack gives a provider.Conn the name for its errors.
var slack = &trigger.Hook{HookSpec: trigger.HookSpec{Provider: "slack"}}

// dial asks Slack for the URL of a WebSocket, and opens it. warning is set if Slack has added one, as it
// does while Socket Mode is off. The error contains neither the token nor that URL, which has a ticket.
func (l *link) dial(ctx context.Context) (ws *websocket.Conn, warning string, err error) {
	token, err := l.Sealer.Open(l.owner, l.token)
	if err != nil {
		return nil, "", fmt.Errorf("open the token: %w", err)
	}
	server := strings.TrimSuffix(cmp.Or(l.server, slackServer), "/api")
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, server+"/api/apps.connections.open", http.NoBody)
	if err != nil {
		return nil, "", errors.New("the connection's server is not a URL")
	}
	req.Header.Set("Authorization", "Bearer "+string(token))
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	var opened struct {
		OK       bool   `json:"ok"`
		Error    string `json:"error"`
		URL      string `json:"url"`
		Metadata struct {
			Messages []string `json:"messages"`
		} `json:"response_metadata"`
	}
	if _, err := (provider.Conn{Hook: slack, Token: string(token), Transport: l.Transport}).Do(req, &opened); err != nil {
		return nil, "", err
	}
	if !opened.OK {
		return nil, "", rejection("rejected the connection", opened.Error, string(token))
	}
	if messages := opened.Metadata.Messages; len(messages) > 0 {
		warning = "Slack says: " + redact.Line(messages[0], string(token))
	}
	ws, err = l.openWebSocket(ctx, opened.URL)
	return ws, warning, err
}

func (l *link) openWebSocket(ctx context.Context, url string) (*websocket.Conn, error) {
	client := &http.Client{Transport: l.Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	ws, resp, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: client}) //nolint:bodyclose // Dial closes it
	if err == nil {
		ws.SetReadLimit(-1) // connection.next has a limit that keeps the connection open
		return ws, nil
	}
	why := "its URL is not valid" // err quotes the URL
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok {
		why = failure.Message
	} else if resp != nil {
		why = fmt.Sprintf("the handshake failed with the status %d", resp.StatusCode)
	}
	return nil, errors.New("open Slack's WebSocket: " + why)
}
