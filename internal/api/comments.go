package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Comment is a comment as the API shows it.
type Comment struct {
	ID       string        `json:"id"`
	Actor    tracker.Actor `json:"actor"`
	At       time.Time     `json:"at"`
	Body     string        `json:"body"`
	URL      string        `json:"url,omitempty" doc:"the comment on the tracker that it comes from"`
	Excerpt  bool          `json:"excerpt,omitempty" doc:"body is only the beginning of the comment"`
	Outsider bool          `json:"outsider,omitempty" doc:"the author lacks triage access on the tracker"`
}

func newComment(c tracker.Comment) Comment {
	return Comment{ID: c.ID, Actor: c.Actor, At: c.At, Body: c.Body, URL: c.URL, Excerpt: c.Excerpt, Outsider: c.ByOutsider()}
}

// CommentBody is a comment to create.
type CommentBody struct {
	Body string `json:"body" minLength:"1" maxLength:"4096" format:"multiline" doc:"at most 4 KiB; a card keeps 200 comments of 256 KiB in total, and drops those of outsiders first, then the oldest"`
}

// CommentInput is the comment in a path.
type CommentInput struct {
	CardInput
	Comment string `path:"comment" maxLength:"64" pattern:"^[A-Za-z0-9-]+$"`
}

// madeComment is the response to create-comment. It has no ETag, because comments can't
// be edited.
type madeComment struct {
	Status   int
	Location string `header:"Location" doc:"the path of the new object"`
	Body     Comment
}

func (a *API) registerComments(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/cards/{card}/comments", func(ctx context.Context, in *struct {
		CardInput
		After string `query:"after" maxLength:"200" doc:"the field next of the previous page"`
		Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
	},
	) (*one[Page[Comment]], error) {
		after, err := readCursor("comments", in.After)
		if err != nil {
			return nil, a.fail(err)
		}
		all, err := a.comments(ctx, &in.CardInput)
		if err != nil {
			return nil, a.fail(err)
		}
		if after != "" {
			at := slices.IndexFunc(all, func(c tracker.Comment) bool { return c.ID == after })
			if at < 0 {
				return nil, a.fail(errCursor())
			}
			all = all[at+1:]
		}
		page := Page[Comment]{Items: []Comment{}}
		for _, c := range all[:min(len(all), in.Limit)] {
			page.Items = append(page.Items, newComment(c))
		}
		if len(all) > in.Limit {
			page.Next = newCursor("comments", page.Items[in.Limit-1].ID)
		}
		return &one[Page[Comment]]{page}, nil
	}, named("list-comments", "List the card's comments, oldest first."))

	onGet(api, "/v1/tenants/{tenant}/cards/{card}/comments/{comment}", func(ctx context.Context, in *struct{ CommentInput }) (*one[Comment], error) {
		all, err := a.comments(ctx, &in.CardInput)
		if err != nil {
			return nil, a.fail(err)
		}
		at := slices.IndexFunc(all, func(c tracker.Comment) bool { return c.ID == in.Comment })
		if at < 0 {
			return nil, a.fail(tracker.ErrNotFound)
		}
		return &one[Comment]{newComment(all[at])}, nil
	}, named("get-comment", "Get a comment."))

	onPost(api, "/v1/tenants/{tenant}/cards/{card}/comments", func(ctx context.Context, in *struct {
		CardInput
		MatchInput
		Body CommentBody
	},
	) (*madeComment, error) {
		return a.commentCreate(ctx, &in.CardInput, &in.MatchInput, in.Body.Body)
	}, named("create-comment", "Comment on a card."), creates, commentBody, reportsBoardOnly)
}

// commentBody allows a body with the longest comment, even if it is escaped.
func commentBody(o *huma.Operation) { o.MaxBodyBytes = 64 << 10 }

// comments returns a card's comments, or tracker.ErrNotFound if the card does not exist. A run does
// not get those of outsiders.
func (a *API) comments(ctx context.Context, in *CardInput) ([]tracker.Comment, error) {
	card, err := a.Board.CardGet(ctx, in.Tenant, in.Card)
	if err != nil {
		return nil, err
	}
	all, err := a.Board.Comments(ctx, card)
	return slices.DeleteFunc(all, func(c tracker.Comment) bool { return c.ByOutsider() && callingRun(ctx) != nil }), err
}

func (a *API) commentCreate(ctx context.Context, in *CardInput, match *MatchInput, text string) (*madeComment, error) {
	id, _ := newID(ctx)
	if callingRun(ctx) != nil {
		text = redact.Secrets(text)
	}
	comment, err := a.addComment(ctx, in, match, id, func(ctx context.Context, card *tracker.Card, now time.Time) (*tracker.BoardEvent, error) {
		return tracker.Edit{Comment: &tracker.Comment{ID: id, Actor: actor(ctx), At: now, Body: text}}.Apply(card)
	})
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, a.fail(tracker.ErrNotFound)
	case err != nil:
		return nil, a.fail(inBody(err))
	}
	return &madeComment{http.StatusCreated, cardPath(in.Tenant, in.Card) + "/comments/" + id, newComment(*comment)}, nil
}

// addComment applies an edit that adds the comment with this id, unless the card has it, and returns the comment.
func (a *API) addComment(ctx context.Context, in *CardInput, match *MatchInput, id string, add edit) (*tracker.Comment, error) {
	wctx, cancel := writeContext(ctx)
	defer cancel()
	var there *tracker.Comment
	var before *tracker.Card
	// findExisting looks for the comment that another call with the same Idempotency-Key
	// has created. It runs between the read of the card and the conditional write, so that
	// no comment is missed. The first call with a key looks too: a repeated one may have
	// overtaken it.
	findExisting := func(card *tracker.Card) error {
		if there = nil; !hasKey(ctx) || card == nil {
			return nil
		}
		all, err := a.Board.Comments(wctx, card)
		if at := slices.IndexFunc(all, func(c tracker.Comment) bool { return c.ID == id }); at >= 0 {
			there = &all[at]
		}
		return err
	}
	change := a.changer(wctx, in.Tenant, in.Card, match, &before, add)
	changed, err := a.Board.Edit(wctx, in.Tenant, in.Card, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if err := findExisting(card); err != nil || there != nil {
			return nil, nil, err
		}
		return change(card, now)
	})
	if err != nil || there != nil {
		return there, err
	}
	comment := tracker.Comment{ID: id, Actor: changed.Event.Actor, At: changed.Event.At, Body: changed.Event.Comment.Text}
	noteChange(ctx, "comment", changed.Card.Name(), nil, newComment(comment))
	a.noteBoardOnly(ctx, changed)
	return &comment, nil
}
