package main

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
)

const (
	// firstTenant is the number of the tenant that the others are copies of.
	firstTenant = 1000
	// tenantsMax keeps all ids equally long, so that a copy can replace them in place.
	tenantsMax = 9000
)

// tenantID returns the id of a site's nth tenant.
func tenantID(n int) string { return fmt.Sprint("t", firstTenant+n) }

// cloneTenant copies the documents of the first tenant, until the site has all its tenants. That takes a
// hundredth of the time of creating each by the API. The servers must be stopped.
func (s *site) cloneTenant(ctx context.Context) error {
	names, err := s.db().ListCollectionNames(ctx, m{})
	if err != nil {
		return err
	}
	history := []string{"audit", "receipts", "trigger_effects", "lanes"}
	for _, name := range names {
		if slices.Contains(history, name) {
			continue
		}
		if err := s.cloneDocuments(ctx, name); err != nil {
			return fmt.Errorf("copy %s: %w", name, err)
		}
	}
	if *halfTimers {
		return s.removeOddTimers(ctx)
	}
	return nil
}

// removeOddTimers takes waitingTimer from every second tenant.
func (s *site) removeOddTimers(ctx context.Context) error {
	removed, err := s.db().Collection("trigger_subscriptions").DeleteMany(ctx, m{"_id": m{"$regex": `^t\d+[13579]/waiting(~|$)`}})
	if err == nil && removed.DeletedCount != int64(s.size/2) {
		return fmt.Errorf("-half-timers: removed the timers of %d of %d tenants", removed.DeletedCount, s.size)
	}
	return err
}

func (s *site) cloneDocuments(ctx context.Context, collection string) error {
	found, err := s.db().Collection(collection).Find(ctx, m{"$or": []m{{"tenant_id": tenantID(0)}, {"_id": "/" + tenantID(0)}}})
	if err != nil {
		return err
	}
	var originals, copies []bson.Raw
	if err := found.All(ctx, &originals); err != nil {
		return err
	}
	for n := 1; n < s.size; n++ {
		for _, original := range originals {
			doc := bson.Raw(bytes.ReplaceAll(original, []byte(tenantID(0)), []byte(tenantID(n))))
			if sealed, ok := doc.Lookup("secret").StringValueOK(); ok && sealed != "" { // a handler has none
				owner := tenantID(n) + "/bot/" + doc.Lookup("id").StringValue()
				doc = bytes.Replace(doc, []byte(sealed), []byte(sealLike(sealed, owner)), 1)
			}
			copies = append(copies, doc)
		}
	}
	if len(copies) > 0 {
		_, err = s.db().Collection(collection).InsertMany(ctx, copies)
	}
	return err
}

// sealLike seals the bots' secret for another owner, as internal/store/seal does.
func sealLike(sealed, owner string) string {
	parts := strings.SplitN(sealed, ":", 3)
	format, keyID := parts[0], parts[1]
	block := must(aes.NewCipher(must(base64.StdEncoding.DecodeString(secret))))
	text := must(cipher.NewGCMWithRandomNonce(block)).Seal(nil, nil, []byte("whsec_"+secret), []byte(format+"\x00"+keyID+"\x00"+owner)) //nolint:gosec // the AEAD draws a random nonce itself
	return format + ":" + keyID + ":" + base64.StdEncoding.EncodeToString(text)
}
