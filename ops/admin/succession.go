package admin

// StateSuperseded is the Status.State of a node whose cluster was replaced by a recovered one.
const StateSuperseded = "superseded"
