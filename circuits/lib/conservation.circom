pragma circom 2.1.6;

include "bits.circom";

// Checks that transfers between shards neither create nor destroy money. `Step` and `Join` use
// these templates.
//
// A triangle has three *children*, which are shards or smaller triangles, so each child has two
// *siblings*. No child is allowed to have received more from a sibling than that sibling has sent
// to it. Money that has been sent but not yet received is *in flight*.

// Returns the smallest b with 3^k <= 2^b. A sum over 3^k shards needs up to b more bits than its
// terms.
function bitsOfShards(k) {
    var b = 0;
    while (2**b < 3**k) {
        b++;
    }
    return b;
}

// Checks that received <= sent for each ordered pair of a triangle's children, and outputs the
// total in flight between them.
//
// - width: 1 to 252.
// - sent, received: the totals since genesis, indexed by child and then by sibling. The caller must
//   ensure that they are below 2^width.
//
// Each child lists its two siblings in ascending order. `back` is the child's own index in a
// sibling's list:
//
// | child | its siblings | `back` for each sibling |
// | --- | --- | --- |
// | 0 | 1, 2 | 0, 0 |
// | 1 | 0, 2 | 0, 1 |
// | 2 | 0, 1 | 1, 1 |
//
// Soundness: a negative difference of two numbers below 2^width would wrap around to a field
// element of more than `width` bits, and fail its range check.
//
// Constraints: 6 width + 7 at optimisation level O1.
template Triangle(width) {
    signal input sent[3][2];
    signal input received[3][2];
    signal output inFlight;
    component range[3][2];
    var sum = 0;
    for (var i = 0; i < 3; i++) {
        for (var s = 0; s < 2; s++) {
            var sibling = s < i ? s : s + 1;
            var back = i < sibling ? i : i - 1;
            range[i][s] = Range(width);
            range[i][s].in <== sent[i][s] - received[sibling][back];
            sum += sent[i][s] - received[sibling][back];
        }
    }
    inFlight <== sum;
}

// Applies `Triangle` to every triangle in a hierarchy of 3^height shards. Also checks that the
// money in the shards and all money in flight add up to `total`.
//
// - height: 0 to 9.
// - supply: the money in each shard. The caller must ensure that it is below 2^64.
// - sent, received: indexed by shard, level and sibling. The first level is that of the top
//   triangle's children. The siblings are those of the child that contains the shard at that level.
//   The caller must ensure that the amounts are below 2^128.
// - total: any field element.
//
// Soundness: a child of 3^k shards sums 3^k numbers of 128 bits, so its totals fit in the width
// that is passed to `Triangle`. The money in flight is then between 0 and
// 2 * height * 3^height * 2^128. So the final sum cannot wrap around, and the last constraint holds
// over the integers.
//
// Constraints: 776, 3,125 and 10,184 for heights 1, 2 and 3.
template Conservation(height) {
    var SHARDS = 3**height;
    signal input supply[SHARDS];
    signal input sent[SHARDS][height][2];
    signal input received[SHARDS][height][2];
    signal input total;
    assert(0 <= height && height <= 9);

    component triangle[(SHARDS - 1) \ 2];
    var at = 0;
    var sum = 0;
    for (var l = 0; l < height; l++) {
        var span = 3**(height - 1 - l);
        for (var node = 0; node < 3**l; node++) {
            triangle[at] = Triangle(128 + bitsOfShards(height - 1 - l));
            for (var child = 0; child < 3; child++) {
                for (var s = 0; s < 2; s++) {
                    var out = 0;
                    var in = 0;
                    for (var shard = 0; shard < span; shard++) {
                        out += sent[(3 * node + child) * span + shard][l][s];
                        in += received[(3 * node + child) * span + shard][l][s];
                    }
                    triangle[at].sent[child][s] <== out;
                    triangle[at].received[child][s] <== in;
                }
            }
            sum += triangle[at].inFlight;
            at++;
        }
    }
    for (var i = 0; i < SHARDS; i++) {
        sum += supply[i];
    }
    sum === total;
}
