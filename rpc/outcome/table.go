package outcome

// The classes. Each has an effect, a rule for retries, an HTTP status and code, and an exit code.
var (
	notReady      = Class{NoEffect, Elsewhere, 503, "unavailable", ExitRemote}
	unavailable   = Class{NoEffect, Later, 503, "unavailable", ExitRemote}
	crowded       = Class{NoEffect, Soon, 503, "unavailable", ExitRemote}
	busy          = Class{NoEffect, Soon, 429, "busy", ExitRemote}
	busyAfterward = Class{UnknownEffect, Soon, 429, "busy", ExitNoAnswer}
	beyondMemory  = Class{PartialEffect, WithOtherData, 429, "busy", ExitRemote}
	tooLarge      = Class{NoEffect, WithOtherData, 413, "too_large", ExitRemote}
	lost          = Class{UnknownEffect, Later, 503, "unavailable", ExitNoAnswer}
	unreachable   = Class{NoEffect, Later, 503, "unavailable", ExitNoAnswer}
	untrusted     = Class{NoEffect, AfterChange, 503, "unavailable", ExitNoAnswer}
	forbidden     = Class{NoEffect, Never, 403, "forbidden", ExitRemote}
	unknownMethod = Class{NoEffect, Never, 404, "unknown_method", ExitRemote}
	unknownModel  = Class{NoEffect, Never, 404, "no_cluster", ExitRemote}
	badArgument   = Class{NoEffect, WithOtherData, 400, "bad_argument", ExitRemote}
	blocked       = Class{NoEffect, AfterChange, 409, "failed", ExitRemote}
	unsupported   = Class{NoEffect, Never, 409, "failed", ExitRemote}
	internal      = Class{PartialEffect, WithOtherData, 500, "internal", ExitRemote}
	failed        = Class{PartialEffect, WithOtherData, 409, "failed", ExitRemote}
	local         = Class{PartialEffect, WithOtherData, 503, "unavailable", ExitUsage}
)

// Texts that other packages export as constants.
const (
	NotReadyText     = "this server is not ready"
	LeavingText      = "this server is leaving the cluster"
	RestoringText    = "the server is restoring its model"
	NotLearningText  = "the server learns nothing at present"
	NotEvaluatedText = `evaluation is off: the configuration has "evaluate": false`
	DeniedText       = "access denied: "

	// NoSecondMachine is the reason in ReadOnly for an update whose servers on other machines are away.
	NoSecondMachine = "no second machine can store the update"

	// NotExecuted ends an error that begins with NotLearningText if the call has had no effect.
	NotExecuted = "; the call was not executed"
	// Partial ends the error of an update that servers other than the one that failed may have executed.
	Partial = "; the call may have been executed"
)

const memoryLimit = "requests and replies together may have %s (option --memory); "

// The kinds, each with the beginning of its errors. The texts are part of the protocol: earlier
// releases and the original send and recognize them. Run go generate after adding one.
var (
	// The call was not executed, and may succeed later.
	NotReady        = define(notReady, NotReadyText)
	Outdated        = define(notReady, NotReadyText+": the call was routed by an earlier manifest")
	Replacing       = define(notReady, NotReadyText+": its model is being replaced; see jubatus model list")
	Misrouted       = define(notReady, NotReadyText+": it serves another model now")
	Moved           = define(unavailable, "the model's position in the topic has changed")
	Leaving         = define(notReady, LeavingText)
	Restoring       = define(notReady, RestoringText)
	ReadOnly        = define(notReady, NotLearningText+": %s"+NotExecuted)
	NoServer        = define(unavailable, "no server found: %s")
	NoOwner         = define(unavailable, "no server found in cht: %s")
	NoRing          = define(unavailable, "failed to fetch list of CHT entry: %s")
	ProxyConnect    = define(unavailable, "connect error in proxy")
	Connect         = define(unavailable, "connect failed")
	TooManySessions = define(unavailable, "too many session")

	// The call exceeds a limit.
	TooManyConnections = define(crowded, "too many connections")
	RequestBusy        = define(busy, "not enough memory for the request: "+memoryLimit+"try again later")
	ResultBusy         = define(busyAfterward, "not enough memory for the result: "+memoryLimit+"try again later")
	NoMemory           = define(beyondMemory, "not enough memory")
	TooLarge           = define(tooLarge, "the request is too large")

	// The call may have been executed.
	Timeout        = define(lost, "request timed out")
	Closed         = define(lost, "connection closed")
	CallTimeout    = define(lost, "the call took longer than")
	NotLearning    = define(lost, NotLearningText)
	Unconfirmed    = define(lost, "not all servers have confirmed the call")
	PartlyReplaced = define(lost, "the model is replaced, but")
	System         = define(lost, "system error: %s (%d)")

	// A proxy passes on the messages of its operating system.
	_ = define(lost, "Connection reset by peer")
	_ = define(lost, "Broken pipe")
	_ = define(lost, "Connection timed out")
	_ = define(lost, "Operation timed out") // macOS and BSD
	_ = define(lost, "Software caused connection abort")
	_ = define(lost, "No route to host")
	_ = define(lost, "Network is unreachable")

	// Retrying these calls never helps.
	Denied         = define(forbidden, DeniedText)
	NoMethod       = define(unknownMethod, "no method error")
	ProxyNoMethod  = define(unknownMethod, "jubatus::server::common::mprpc::rpc_method_not_found")
	WrongType      = define(unknownMethod, "the model %q has the type %s, which has no method %s")
	NoModel        = define(unknownModel, "there is no model")
	AmbiguousModel = define(unknownModel, "several models have the name")
	UnnamedModel   = define(unknownModel, "a call to a gateway needs the name of a model")
	NoCenters      = define(unsupported, "the clusters of dbscan have no centers")

	// The model has too many data for the call, or too few.
	ModelFull      = define(blocked, "the model has %d MB, and may have %d (--max_model)")
	TooManyLabels  = define(blocked, "the model has %d labels, which are too many for %d MB (--max_model)")
	TooManySources = define(blocked, "the model has positions in too many partitions; at most %d are possible")
	RowsFull       = define(blocked, "there is no room for another row")
	TableFull      = define(blocked, "the table is full")
	NoClusters     = define(blocked, "there are no clusters")
	NotClustered   = define(blocked, "clustering is not performed yet")

	Internal = define(internal, "internal error")

	// Ordinary failures for which some caller has a special case.
	NotEvaluated      = define(failed, NotEvaluatedText)
	NoColumns         = define(failed, "the model records no columns")
	NoItemColumns     = define(failed, `the method "items" has no columns`)
	NoContexts        = define(failed, `only the method "adaptive" knows contexts`)
	UnknownKeys       = define(failed, "no key of the datum is known")
	TooFewErrors      = define(failed, "the model knows too few of its errors for quantiles")
	NotCalibrated     = define(failed, `thresholds and quantiles need edition 3 of the method "adaptive", without a converter`)
	NoPrediction      = define(failed, "there is no prediction with this id")
	NoChoice          = define(failed, "there is no open choice with this id")
	NotComparable     = define(failed, "this server has another model")
	KeysFull          = define(failed, "there is no room for the new key")
	BelowLowWaterMark = define(failed, "this cluster has learned more than the running servers have")
	WrongSecret       = define(failed, "the cluster has another secret, or none")

	// Ordinary failures that end with a user's text. New errors quote such texts with %q, and need no row.
	BadKey     = defineEcho("feature key cannot contain '$': %s")
	UnknownArm = defineEcho("arm_id is not registered: %s")
	StickyFull = defineEcho("cannot add new %s as number of sticky %ss reached the maximum size of unlearner: %s")
)

// The kinds that are not recognized by their beginning.
var (
	Uncertain       = describe(lost, "any error that ends with `"+Partial+"`")
	Unanswered      = describe(lost, "a timeout or a lost connection")
	Unsent          = describe(unreachable, "no connection")
	Untrusted       = describe(untrusted, "a failed TLS handshake")
	PeerUnavailable = describe(unavailable, "a server cannot forward the call at present")
	BadArgument     = describe(badArgument, "argument error")
	Failed          = describe(failed, "any other error of a server")

	// Untrained is what a client concludes from the empty answers of a model.
	Untrained = &Kind{Class: blocked, text: "the model has not learned anything yet"}
	// Local is the kind of the other errors that arise in the caller's own process.
	Local = &Kind{Class: local, text: "local error"}
)
