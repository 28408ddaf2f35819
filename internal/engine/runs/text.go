package runs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/text/visible"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// trustTimeout limits the look-up of an editor's access, which must not make a report time out.
const trustTimeout = 3 * time.Second

// withheldBody replaces a body of which no approved version is stored.
const withheldBody = "An outsider has edited this text, and nobody has approved that. The launch has the approved text."

// storedLaunch returns the row's launch; nil if the row does not store one with a card.
func storedLaunch(row *trigger.Effect) *trigger.LaunchBody {
	body := row.Rendered
	if row.Plan != nil {
		body = cmp.Or(row.Plan.Body, body)
	}
	var launch trigger.LaunchBody
	if json.Unmarshal([]byte(body), &launch) != nil || launch.Card == nil || launch.Card.Rev == 0 {
		return nil
	}
	return &launch
}

// launchedAuthor returns who had written the card when the row's bot was launched; the zero value if that is unknown.
func launchedAuthor(row *trigger.Effect) trigger.Author {
	if launch := storedLaunch(row); launch != nil && launch.Card.Author != nil {
		return *launch.Card.Author
	}
	return trigger.Author{}
}

// knownText returns the latest text of its card that the row's run was given; nil if the row does not store it.
func knownText(row *trigger.Effect) *trigger.RunText {
	if edit := row.LatestRun().Edit; edit != nil {
		return edit
	}
	launch := storedLaunch(row)
	if launch == nil {
		return nil
	}
	story := cmp.Or(launch.Event.Story, &trigger.Story{})
	return &trigger.RunText{Rev: launch.Card.Rev, Title: launch.Card.Title, Body: launch.Card.Body, Attachments: story.Attachments}
}

// unapproved reports whether a possible outsider has edited the card since a run got its text, and nobody has
// approved that. known may be nil.
func unapproved(row *trigger.Effect, card *tracker.Card, known *trigger.RunText) bool {
	arrivedSince := known != nil && card.AuthorEdit.Rev > known.Rev
	return (arrivedSince || rows.EditedSinceDecision(row, card)) && !card.Approved()
}

// byOutsider reports whether the card has an outsider's text. While the tracker can't be asked, it may have.
func (r *Runs) byOutsider(ctx context.Context, card *tracker.Card) bool {
	author := card.TextAuthor()
	if author.IsZero() || r.trust == nil {
		return author.Presumed == tracker.Outsider
	}
	ctx, cancel := context.WithTimeout(ctx, trustTimeout)
	defer cancel()
	trust, err := r.trust.Trust(ctx, card.TenantID, author)
	return err != nil || trust == tracker.Outsider
}

// noteEdit sets Run.Edit of a row that was just read, if a trusted person has changed the card's text. The step
// of the report stores it. Comparing texts also finds an edit that had no event of its own.
func (r *Runs) noteEdit(ctx context.Context, row *trigger.Effect) error {
	if row.State != trigger.StateRunning || row.CardID == "" || r.links.Board == nil {
		return nil
	}
	card, err := r.links.Board.CardGet(ctx, row.TenantID, row.CardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil || card.EditedBy.Kind != tracker.ActorHuman || rows.CardRecreated(row, card) {
		return err
	}
	known := knownText(row)
	if known == nil || (known.Title == card.Title && known.Body == card.Body) {
		return nil
	}
	author := launchedAuthor(row) // an outsider's hidden text outlasts a maintainer's edit
	title := author.VisibleTitle(card.Title)
	body := author.Visible(card.Body)
	if author.VisibleTitle(known.Title) == title && author.Visible(known.Body) == body {
		return nil
	}
	editor := card.EditedBy
	mayBeAuthor := editor.Via != "" && (editor.ID == "" || editor.ID == card.TextAuthor().Login)
	if (mayBeAuthor || unapproved(row, card, known)) && r.byOutsider(ctx, card) {
		return nil
	}
	row.Run = new(row.LatestRun())
	row.Run.Edit = &trigger.RunText{
		Rev: card.Rev, Title: title, Body: body, Attachments: card.AttachmentsOf(""), By: trigger.AuthorName(editor), At: card.EditedAt,
	}
	return nil
}

// ApprovedCard returns a run's card as the run may read it: with the text that it was given, in place of an
// outsider's edit that would hold its launch, and without an outsider's hidden text (W15, outsiders).
func (r *Runs) ApprovedCard(ctx context.Context, run *Credential, card *tracker.Card) (*tracker.Card, error) {
	card, err := r.withApprovedText(ctx, run, card)
	if err != nil {
		return nil, err
	}
	seen := card.Clone()
	seen.Title = visible.Title(card.Title)
	seen.Body = visible.Markdown(card.Body)
	hidesText := seen.Title != card.Title || seen.Body != card.Body
	if !hidesText || (!launchedAuthor(run.Row).Outsider && !r.byOutsider(ctx, card)) {
		return card, nil
	}
	return seen, nil
}

func (r *Runs) withApprovedText(ctx context.Context, run *Credential, card *tracker.Card) (*tracker.Card, error) {
	row := run.Row
	known := knownText(row)
	if !unapproved(row, card, known) {
		return card, nil
	}
	sub, err := rows.Subscription(ctx, r.Config.Subscriptions(), row)
	if err != nil {
		return nil, err
	}
	allowed := sub != nil && sub.OutsidersPolicy(run.Bot.KindOf()) == trigger.OutsidersAllow
	if allowed || !r.byOutsider(ctx, card) {
		return card, nil
	}
	known = cmp.Or(known, &trigger.RunText{Title: card.Name(), Body: withheldBody})
	approved := card.Clone()
	approved.Title = known.Title
	approved.Body = known.Body
	approved.Attachments = known.Attachments
	approved.BotArgs = nil // they may repeat the text
	return approved, nil
}
