package main

import (
	"context"
	"encoding/json"
	"errors"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// card is the application's own type.
type card struct {
	Title     string   `bson:"title"`
	Column    string   `bson:"column"`
	Labels    []string `bson:"labels"`
	Assignees []string `bson:"assignees"`
	// Version counts the application's changes of the card.
	Version int64 `bson:"version"`
}

// cardID is the _id of a card.
type cardID struct {
	Tenant string `bson:"tenant"`
	Key    string `bson:"key"`
}

// board is the application's side of the integration.
type board struct {
	boards, cards, comments *mongo.Collection
	triggers                *mongo.Database
}

func newBoard(own, triggers *mongo.Database) board {
	return board{boards: own.Collection("boards"), cards: own.Collection("cards"), comments: own.Collection("comments"), triggers: triggers}
}

var errNoOwner = errors.New("a finished card needs an assignee")

// setColumns saves a tenant's board, and sends its snapshot in the same transaction.
func (b board) setColumns(ctx context.Context, tenant string, columns []tracker.Column) error {
	update := bson.M{"$set": bson.M{"columns": columns}, "$inc": bson.M{"version": 1}}
	returnSaved := options.FindOneAndUpdate().SetUpsert(true).SetReturnDocument(options.After)
	return b.inTransaction(ctx, func(ctx context.Context) error {
		var saved struct{ Version int64 }
		if err := b.boards.FindOneAndUpdate(ctx, bson.M{"_id": tenant}, update, returnSaved).Decode(&saved); err != nil {
			return err
		}
		snapshot := tracker.BoardChange{Board: "work", Version: saved.Version, Title: "Work", Columns: columns}
		return boardmongo.InsertBoardChange(ctx, b.triggers, tenant, snapshot)
	})
}

func (b board) create(ctx context.Context, id cardID, user, title string) error {
	content := &tracker.CardContent{Board: "work", Column: "todo", Title: title}
	return b.save(ctx, id, bson.M{"title": title, "column": "todo"}, tracker.CardChange{Actor: user, Create: content})
}

func (b board) move(ctx context.Context, id cardID, user, column string) error {
	return b.save(ctx, id, bson.M{"column": column}, tracker.CardChange{Actor: user, Move: column})
}

// save sets some fields of a card, and sends the change in the same transaction.
func (b board) save(ctx context.Context, id cardID, fields bson.M, change tracker.CardChange) error {
	fields["rev"] = 0 // any state of the new version is newer than the card
	update := bson.M{"$set": fields, "$inc": bson.M{"version": 1}}
	returnSaved := options.FindOneAndUpdate().SetUpsert(change.Create != nil).SetReturnDocument(options.After)
	return b.inTransaction(ctx, func(ctx context.Context) error {
		var saved card
		if err := b.cards.FindOneAndUpdate(ctx, bson.M{"_id": id}, update, returnSaved).Decode(&saved); err != nil {
			return err
		}
		change.Key = id.Key
		change.Version = saved.Version
		if err := boardmongo.InsertCardChange(ctx, b.triggers, id.Tenant, change); err != nil {
			return err
		}
		if saved.Column == "done" && len(saved.Assignees) == 0 {
			return errNoOwner // any error rolls back both writes
		}
		return nil
	})
}

func (b board) inTransaction(ctx context.Context, write func(context.Context) error) error {
	session, err := b.cards.Database().Client().StartSession()
	if err != nil {
		return err
	}
	defer session.EndSession(ctx)
	_, err = session.WithTransaction(ctx, func(ctx context.Context) (any, error) { return nil, write(ctx) })
	return err
}

// Launch implements trigger.Launcher, and receives the feed. Launches may repeat, and arrive in any order.
func (b board) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body trigger.LaunchBody
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return trigger.Launched{}, err
	}
	state := body.State
	if state == nil {
		return trigger.Launched{}, &trigger.LaunchError{Message: "this bot takes only the feed", Permanent: true, Definite: true}
	}
	id := cardID{Tenant: r.TenantID, Key: state.Key}
	if c := body.Comment; c != nil {
		comment := bson.M{"card": id, "by": c.By, "text": c.Text}
		if _, err := b.comments.ReplaceOne(ctx, bson.M{"_id": r.TenantID + "/" + c.ID}, comment, options.Replace().SetUpsert(true)); err != nil {
			return trigger.Launched{}, err
		}
	}
	ifOlder := bson.M{"_id": id, "version": state.Version, "rev": bson.M{"$lt": state.Rev}}
	_, err := b.cards.UpdateOne(ctx, ifOlder, bson.M{"$set": bson.M{
		"rev": state.Rev, "column": state.Column, "labels": state.Labels, "assignees": state.Assignees, "due": state.Due, "locked": state.Locked,
	}})
	return trigger.Launched{}, err
}
