package main

import (
	"context"
	"encoding/json"
	"errors"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// launcher gives the feed to the application, and sends the customers' own webhooks over HTTP.
type launcher struct {
	*launch.Launcher
	app trigger.Launcher
}

// Launch implements trigger.Launcher.
func (l launcher) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if r.Bot.OfMembers() {
		return l.Launcher.Launch(ctx, r)
	}
	return l.app.Launch(ctx, r)
}

// Launch receives the feed. Launches may repeat, and arrive in any order.
func (b board) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body trigger.LaunchBody
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return trigger.Launched{}, err
	}
	if body.State == nil {
		return trigger.Launched{}, &trigger.LaunchError{Message: "this bot takes only the feed", Permanent: true, Definite: true}
	}
	return trigger.Launched{}, b.inTransaction(ctx, func(ctx context.Context) error {
		c, err := b.cardOf(ctx, r.TenantID, body.State.Key)
		if c == nil {
			return err
		}
		if err := b.storeComment(ctx, c, body.Comment); err != nil {
			return err
		}
		// After a missed write, this result is outdated. triggerd applies the write, and sends the result again.
		if err := b.sendMissed(ctx, c); err != nil {
			return err
		}
		return b.storeResult(ctx, c, body.State)
	})
}

// cardOf returns a tenant's card, or nil if the application has no such card.
func (b board) cardOf(ctx context.Context, tenant, key string) (*card, error) {
	ids, invalid := objectIDs([]string{tenant, key})
	if len(invalid) > 0 {
		return nil, nil
	}
	var c card
	switch err := b.cards.FindOne(ctx, bson.M{"team": ids[0], "_id": ids[1]}).Decode(&c); {
	case errors.Is(err, mongo.ErrNoDocuments):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return &c, nil
}

func (b board) storeComment(ctx context.Context, c *card, comment *trigger.LaunchComment) error {
	if comment == nil {
		return nil
	}
	id := bson.M{"_id": c.ID.Hex() + "/" + comment.ID} // a repeat has the same id
	_, err := b.comments.ReplaceOne(ctx, id, bson.M{"card": c.ID, "by": comment.By, "text": comment.Text}, options.Replace().SetUpsert(true))
	return err
}

// storeResult stores a state, unless the card has a later change or result.
func (b board) storeResult(ctx context.Context, c *card, result *trigger.LaunchState) error {
	ifNewer := bson.M{"_id": c.ID, "version": result.Version, "rev": bson.M{"$lt": result.Rev}}
	noted, err := b.versions.UpdateOne(ctx, ifNewer, bson.M{"$set": bson.M{"rev": result.Rev}})
	if err != nil || noted.MatchedCount == 0 {
		return err
	}
	update, refused, err := c.updateFor(result)
	if err != nil {
		return err
	}
	saved, err := b.update(ctx, c.ID, update)
	if err != nil {
		return err
	}
	if len(refused) == 0 {
		_, err = b.versions.UpdateByID(ctx, c.ID, bson.M{"$set": bson.M{"agreed": saved.state()}})
		return err
	}
	return b.send(ctx, saved, tracker.CardChange{Refusal: true, Unassign: refused})
}
