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
	// versions has the version of each card and board, and the rev of a card's latest result.
	versions *mongo.Collection
	triggers *mongo.Database
}

func newBoard(own, triggers *mongo.Database) board {
	return board{cards: own.Collection("cards"), comments: own.Collection("comments"), versions: own.Collection("versions"), triggers: triggers}
}

var errNoOwner = errors.New("a finished card needs an assignee")

// declare sends the snapshot of a team's board.
func (b board) declare(ctx context.Context, team bson.ObjectID, columns []tracker.Column, people []tracker.BoardPerson) error {
	return b.inTransaction(ctx, func(ctx context.Context) error {
		version, err := b.nextVersion(ctx, team)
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
	if change.Version, err = b.nextVersion(ctx, saved.ID); err != nil {
		return err
	}
	change.Key = saved.ID.Hex()
	change.At = time.Now()
	change.State = saved.state() // if triggerd's copy agrees, the feed sends no echo
	return boardmongo.InsertCardChange(ctx, b.triggers, saved.Team.Hex(), change)
}

// nextVersion counts a change. It resets the rev, because any result for the new version is newer than the card.
func (b board) nextVersion(ctx context.Context, id bson.ObjectID) (int64, error) {
	var counted struct{ Version int64 }
	update := bson.M{"$inc": bson.M{"version": 1}, "$set": bson.M{"rev": 0}}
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
