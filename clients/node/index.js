// triggerd-mongodb keeps an application's cards and triggerd's copies of them equal.
//
// The application and triggerd both change a card, and each tells the other:
//
// - A *change* goes to triggerd. The package inserts it into triggerd's outbox, in the transaction that writes the
//   card. Its `version` is one above the card's previous change. Only an import or a deletion may skip versions.
// - A *result* comes from triggerd's feed. It has the copy's whole state, the `version` of the last change that triggerd
//   has applied, and a `rev` that grows with each write of the copy. The package stores a result only if it has the
//   card's current version and a higher rev. If a change has crossed a result, triggerd applies the change on top of
//   the result, and sends the combined state.
//
// The collection `versions` has a record of each card, with its version, its rev, and the state that both sides last
// agreed on. The application's own documents get no field. Changes and results are both differences from the agreed
// state, so the package can tell a rule's result from a write that bypassed `save`. It sends such a *missed write* as
// a change of its own, before the card's next change or result.
//
// If the application doesn't store a part of a result, the package sends a *refusal*: a change that takes it back.
//
// The package has no dependencies, because npm installs none for a package that it links from a folder.

const { connect } = require("./lib/connect.js");

module.exports = connect;
module.exports.connect = connect;
