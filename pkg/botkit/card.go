package botkit

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Card is the run's card as it is now.
type Card struct {
	ID        string   `json:"id"`
	Name      string   `json:"name"`
	Title     string   `json:"title"`
	Body      string   `json:"body"`
	Column    string   `json:"column"`
	Labels    []string `json:"labels"`
	Assignees []string `json:"assignees"`
	// Due is the due date, such as 2027-03-31, if the card has one.
	Due string `json:"due,omitempty"`
}

// Comment is a comment on the run's card.
type Comment struct {
	ID    string        `json:"id"`
	Actor tracker.Actor `json:"actor"`
	At    time.Time     `json:"at"`
	Body  string        `json:"body"`
}

// ReadCard returns the run's card. The bot's `may` has to list read.
func (r *Run) ReadCard(ctx context.Context) (*Card, error) {
	var card Card
	if err := r.callCard(ctx, client.Request{Method: http.MethodGet}, &card); err != nil {
		return nil, fmt.Errorf("read the card: %w", err)
	}
	return &card, nil
}

// ReadComments returns the card's comments, oldest first and without those of outsiders. The bot's
// `may` has to list read.
func (r *Run) ReadComments(ctx context.Context) (comments []Comment, err error) {
	query := url.Values{"limit": {"100"}}
	for {
		var page struct {
			Items []Comment
			Next  string
		}
		if err := r.callCard(ctx, client.Request{Method: http.MethodGet, Path: "/comments", Query: query}, &page); err != nil {
			return nil, fmt.Errorf("read the card's comments: %w", err)
		}
		comments = append(comments, page.Items...)
		if page.Next == "" {
			return comments, nil
		}
		query.Set("after", page.Next)
	}
}

// Move moves the card to a column, given by name or id. The bot's `may` has to list move.
func (r *Run) Move(ctx context.Context, column string) error {
	return r.callCard(ctx, client.Request{Method: http.MethodPost, Path: "/move", Body: map[string]string{"column": column}}, nil)
}

// Label adds labels to the card and removes others. The bot's `may` has to list label.
func (r *Run) Label(ctx context.Context, add, remove []string) error {
	body := struct {
		Add    []string `json:"add,omitempty"`
		Remove []string `json:"remove,omitempty"`
	}{Remove: remove}
	for _, label := range add {
		body.Add = append(body.Add, redact.Secrets(label, r.secrets...))
	}
	return r.callCard(ctx, client.Request{Method: http.MethodPost, Path: "/labels", Body: body}, nil)
}

// Comment comments on the card. The bot's `may` has to list comment.
func (r *Run) Comment(ctx context.Context, text string) error {
	body := map[string]string{"body": redact.Secrets(text, r.secrets...)}
	return r.callCard(ctx, client.Request{Method: http.MethodPost, Path: "/comments", Body: body, Creates: true}, nil)
}

// callCard calls the API with the run's credential. The request's path follows that of the card.
func (r *Run) callCard(ctx context.Context, request client.Request, out any) error {
	server, tenantID, ok := trigger.SplitReportURL(r.ReportURL)
	switch {
	case !ok:
		return errors.New("the launch has no report_url: the server needs a seal key")
	case r.Card == nil:
		return errors.New("the run has no card")
	}
	api, err := client.New(client.Params{URL: server, Token: r.ReportURL, UserAgent: "triggerd-botkit"})
	if err != nil {
		return fmt.Errorf("report_url: %w", err)
	}
	defer api.Close()
	request.Path = client.Path("tenants", tenantID, "cards", r.Card.ID) + request.Path
	_, err = api.Do(ctx, request, out)
	return err
}
