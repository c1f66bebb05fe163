package evaluation

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// This file makes the windows of a cluster from the latest examples of its servers, as if one server had received them all.
//
// A server lists its examples with their ages instead of their times, so the servers' clocks need not agree.

// respond appends a result of get_evaluation. If the call's arguments ask for it, it adds what appendLatest appends.
func (p *progress) respond(out []byte, args mpack.Reader, result []byte, appendLatest func([]byte) []byte) []byte {
	if !p.cluster || !optional.WantsLatest(args) {
		return append(out, result...)
	}
	return optional.AppendWithLatest(out, result, appendLatest(nil))
}

// appendAged appends [[age in nanoseconds, value]…], the oldest value first. All values must have times.
func (l *latest[T]) appendAged(b []byte, now time.Time, appendValue func(T, []byte) []byte) []byte {
	elapsed := now.Sub(l.origin)
	b = mpack.AppendArrayHeader(b, len(l.list))
	for i := range l.list {
		i = (l.oldest + i) % len(l.list)
		b = mpack.AppendInt(mpack.AppendArrayHeader(b, 2), int64(elapsed-l.times[i]))
		b = appendValue(l.list[i], b)
	}
	return b
}

// aged is a value with the nanoseconds since a server recorded it.
type aged[T any] struct {
	age   int64
	value T
}

// readAged reverses appendAged.
func readAged[T any](d *mpack.Decoder, readValue func(*mpack.Decoder) T) []aged[T] {
	return mpack.List(d, func(d *mpack.Decoder) aged[T] {
		d.ArrayOf(2)
		return aged[T]{d.Int64(), readValue(d)}
	})
}

// gather fills l with the latest values in the lists of all servers. readList decodes one list.
func (l *latest[T]) gather(lists [][]byte, readList func(*mpack.Decoder) []aged[T]) error {
	var all []aged[T]
	for _, list := range lists {
		d := mpack.Decode(new(mpack.NewReader(list)))
		all = append(all, readList(d)...)
		if err := d.Err(); err != nil {
			return err
		}
	}

	// The examples of one call have the same age, and must keep their order.
	slices.SortStableFunc(all, func(a, b aged[T]) int { return cmp.Compare(b.age, a.age) })
	for _, x := range all {
		l.add(x.value, time.Time{})
	}
	return nil
}

// windowMerger returns both windows for the lists of all servers.
type windowMerger func(lists [][]byte) (short, long part, err error)

// mergeWindows replaces the windows of a sum of results. It keeps them if a list is nil, because nothing then says how
// old that server's examples are.
func (r *result) mergeWindows(lists [][]byte, merge windowMerger) (err error) {
	incomplete := slices.ContainsFunc(lists, func(list []byte) bool { return list == nil })
	if incomplete {
		return nil
	}

	// The lists have no ranges, so the coverage of the servers' own windows is used.
	short, long := r.few.baselines.coverage, r.many.baselines.coverage
	r.few, r.many, err = merge(lists)
	r.few.baselines.coverage, r.many.baselines.coverage = short, long
	return err
}

func (k kind) windowMerger() windowMerger {
	return [...]windowMerger{answers: answerWindows, values: valueWindows, rewards: rewardWindows}[k]
}

// appendLatest appends the names of the labels, and then the verdicts, which refer to the labels by their numbers.
func (a *Answers) appendLatest(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(a.names))
	for _, name := range a.names {
		b = mpack.AppendRaw(b, name)
	}
	return a.latest.appendAged(b, a.now(), verdict.append)
}

var errUnknownLabel = errors.New("an example has an unknown label")

// readLatest reverses appendLatest, and gives the labels the numbers that they have in a.
func (a *Answers) readLatest(d *mpack.Decoder) []aged[verdict] {
	names := mpack.List(d, (*mpack.Decoder).Raw)
	renumber := func(number uint32) uint32 {
		switch {
		case number == noLabel:
			return noLabel
		case uint64(number) >= uint64(len(names)):
			d.Fail(errUnknownLabel)
			return noLabel
		}
		return numberOf(a, names[number])
	}

	return readAged(d, func(d *mpack.Decoder) verdict {
		v := readVerdict(d)
		v.label, v.answer = renumber(v.label), renumber(v.answer)
		return v
	})
}

func answerWindows(lists [][]byte) (short, long part, err error) {
	all := Answers{numbers: map[string]uint32{}}
	err = all.latest.gather(lists, all.readLatest)
	return all.last(few), all.last(many), err
}

func (v verdict) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 9)
	b = mpack.AppendUint(b, uint64(v.label))
	b = mpack.AppendUint(b, uint64(v.answer))
	b = mpack.AppendFloat64(b, v.loss)
	b = mpack.AppendInt(b, int64(v.weight))
	for _, flag := range []bool{v.right, v.untrained, v.guessed, v.usual, v.previous} {
		b = mpack.AppendBool(b, flag)
	}
	return b
}

func readVerdict(d *mpack.Decoder) (v verdict) {
	d.Tuple(&v.label, &v.answer, &v.loss, &v.weight, &v.right, &v.untrained, &v.guessed, &v.usual, &v.previous)
	return v
}

func (v *Values) appendLatest(b []byte) []byte {
	return v.latest.appendAged(b, v.now(), residual.append)
}

func valueWindows(lists [][]byte) (short, long part, err error) {
	var all Values
	err = all.latest.gather(lists, func(d *mpack.Decoder) []aged[residual] { return readAged(d, readResidual) })
	return all.window(few), all.window(many), err
}

func (r residual) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 6)
	for _, off := range r.off {
		b = mpack.AppendFloat64(b, off)
	}
	b = mpack.AppendInt(b, int64(r.weight))
	b = mpack.AppendBool(b, r.blank)
	return mpack.AppendBool(b, r.guessed)
}

func readResidual(d *mpack.Decoder) (r residual) {
	d.Tuple(&r.off[byModel], &r.off[byUsual], &r.off[byPrevious], &r.weight, &r.blank, &r.guessed)
	return r
}

func (r *Rewards) appendLatest(b []byte) []byte {
	return r.latest.appendAged(b, r.now(), rewarded.append)
}

func rewardWindows(lists [][]byte) (short, long part, err error) {
	var all Rewards
	err = all.latest.gather(lists, func(d *mpack.Decoder) []aged[rewarded] { return readAged(d, readRewarded) })
	return all.last(few), all.last(many), err
}

// numbers returns all fields, in the order of their encoding.
func (r *rewarded) numbers() [9]*float64 {
	s := &r.pulls
	return [...]*float64{
		&r.reward, &s.own.pulls, &s.own.sum, &s.logged.pulls, &s.logged.sum, &s.compared.pulls, &s.compared.sum, &s.random, &s.variance,
	}
}

func (r rewarded) append(b []byte) []byte {
	numbers := r.numbers()
	b = mpack.AppendArrayHeader(b, len(numbers))
	for _, x := range numbers {
		b = mpack.AppendFloat64(b, *x)
	}
	return b
}

func readRewarded(d *mpack.Decoder) (r rewarded) {
	numbers := r.numbers()
	d.ArrayOf(len(numbers))
	for _, x := range numbers {
		*x = d.Float64()
	}
	return r
}

func (r *Rankings) appendLatest(b []byte) []byte {
	return r.latest.appendAged(b, r.now(), func(one sums, b []byte) []byte { return appendGains(mpack.AppendArrayHeader(b, 3), one) })
}

func rankingWindows(lists [][]byte) (short, long part, err error) {
	readRanking := func(d *mpack.Decoder) sums {
		d.ArrayOf(3)
		return readGains(d)
	}

	var all Rankings
	err = all.latest.gather(lists, func(d *mpack.Decoder) []aged[sums] { return readAged(d, readRanking) })
	return all.last(few), all.last(many), err
}
