package main

import (
	"context"
	"errors"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// boardID is the id of each team's only board.
const boardID = "work"

// board is the application's side of the integration. Each team is a tenant.
type board struct {
	cards, comments *mongo.Collection
	// versions has a record for each card and board.
	versions *mongo.Collection
	triggers *mongo.Database
}

func newBoard(own, triggers *mongo.Database) board {
	return board{cards: own.Collection("cards"), comments: own.Collection("comments"), versions: own.Collection("versions"), triggers: triggers}
}

// record has the version of a card's or board's latest change.
type record struct {
	Version int64 `bson:"version"`
	// Rev is that of the latest result since that change, and Agreed is the card after both.
	Rev    int64              `bson:"rev"`
	Agreed *tracker.CardState `bson:"agreed"`
}

var errNoOwner = errors.New("a finished card needs an assignee")

// declare sends the snapshot of a team's board.
func (b board) declare(ctx context.Context, team bson.ObjectID, columns []tracker.Column, people []tracker.BoardPerson) error {
	return b.inTransaction(ctx, func(ctx context.Context) error {
		version, err := b.nextVersion(ctx, team, nil)
		if err != nil {
			return err
		}
		snapshot := tracker.BoardChange{Board: boardID, Version: version, Title: "Work", Columns: columns, People: people}
		return boardmongo.InsertBoardChange(ctx, b.triggers, team.Hex(), snapshot)
	})
}

func (b board) create(ctx context.Context, c card, user bson.ObjectID) error {
	state := c.state()
	content := &tracker.CardContent{Board: boardID, Title: c.Title, Column: c.Column, Labels: c.Labels, Assignees: state.Assignees, Due: state.Due}
	return b.inTransaction(ctx, func(ctx context.Context) error {
		if _, err := b.cards.InsertOne(ctx, c); err != nil {
			return err
		}
		return b.send(ctx, &c, tracker.CardChange{Actor: user.Hex(), Create: content})
	})
}

func (b board) move(ctx context.Context, id, user bson.ObjectID, column string) error {
	return b.inTransaction(ctx, func(ctx context.Context) error {
		var before card
		if err := b.cards.FindOne(ctx, bson.M{"_id": id}).Decode(&before); err != nil {
			return err
		}
		if err := b.sendMissed(ctx, &before); err != nil {
			return err
		}
		saved, err := b.update(ctx, id, bson.M{"$set": bson.M{"column": column}})
		if err != nil {
			return err
		}
		if err := b.send(ctx, saved, tracker.CardChange{Actor: user.Hex(), Move: column}); err != nil {
			return err
		}
		if saved.Column == "done" && len(saved.Assignees) == 0 {
			return errNoOwner // any error rolls back both writes
		}
		return nil
	})
}

func (b board) update(ctx context.Context, id bson.ObjectID, update bson.M) (*card, error) {
	var saved card
	returnSaved := options.FindOneAndUpdate().SetReturnDocument(options.After)
	return &saved, b.cards.FindOneAndUpdate(ctx, bson.M{"_id": id}, update, returnSaved).Decode(&saved)
}

// send inserts the change of a saved card into the outbox. Call it in the transaction that has saved the card.
func (b board) send(ctx context.Context, saved *card, change tracker.CardChange) (err error) {
	if change.Version, err = b.nextVersion(ctx, saved.ID, saved.state()); err != nil {
		return err
	}
	change.Key = saved.ID.Hex()
	change.At = time.Now()
	change.State = saved.state() // if triggerd's copy agrees, the feed sends no echo
	return boardmongo.InsertCardChange(ctx, b.triggers, saved.Team.Hex(), change)
}

// sendMissed sends what a write that has bypassed send did to a card, if there was one. A bot's change fires no ordinary rule.
func (b board) sendMissed(ctx context.Context, c *card) error {
	r, err := b.recordOf(ctx, c.ID)
	if err != nil {
		return err
	}
	change, differs := changeBetween(r.Agreed, c.state())
	if !differs {
		return nil
	}
	change.Actor = "bot:application"
	return b.send(ctx, c, change)
}

func (b board) recordOf(ctx context.Context, id bson.ObjectID) (r record, err error) {
	err = b.versions.FindOne(ctx, bson.M{"_id": id}).Decode(&r)
	return r, err
}

// nextVersion counts a change. It resets the rev, because any result for the new version is newer than the card.
func (b board) nextVersion(ctx context.Context, id bson.ObjectID, agreed *tracker.CardState) (int64, error) {
	var counted record
	update := bson.M{"$inc": bson.M{"version": 1}, "$set": bson.M{"rev": 0, "agreed": agreed}}
	returnCounted := options.FindOneAndUpdate().SetUpsert(true).SetReturnDocument(options.After)
	err := b.versions.FindOneAndUpdate(ctx, bson.M{"_id": id}, update, returnCounted).Decode(&counted)
	return counted.Version, err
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
