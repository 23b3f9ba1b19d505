;; Decodes lz4 and snappy blocks. Both functions read [$in, $end), write from $out, and let matches
;; reach back to $history. They return the end of the output, or -1 for invalid input.
;;
;; Mispredicted branches cost more than copying, so short copies have a fixed size and their bounds
;; are checked afterwards. SPARE_BYTES (wasm.ts) must therefore follow the input and the output.
;; Vectors may appear only in (v128.store TO (v128.load FROM)), which scripts/wasm.mjs can rewrite.
(module
  (import "env" "memory" (memory 1))
  (export "memory" (memory 0))
  ;; The position at which the last call of `snappy` stopped reading.
  (global $stop (export "stop") (mut i32) (i32.const 0))

  ;; Decodes a whole block, whose output must not pass $last.
  (func (export "lz4")
    (param $in i32) (param $end i32) (param $history i32) (param $out i32) (param $last i32) (result i32)
    (local $token i32) (local $length i32) (local $distance i32) (local $i i32)
    (block $invalid (loop $sequence
      ;; The high half of the token counts the literals. After 15, more length bytes follow.
      (local.set $token (i32.load8_u (local.get $in)))
      (local.set $in (i32.add (local.get $in) (i32.const 1)))
      (local.set $length (i32.shr_u (local.get $token) (i32.const 4)))
      (v128.store (local.get $out) (v128.load (local.get $in)))
      (if (i32.eq (local.get $length) (i32.const 15)) (then
        (loop $more
          (br_if $invalid (i32.ge_u (local.get $in) (local.get $end)))
          (local.set $length (i32.add (local.get $length) (local.tee $i (i32.load8_u (local.get $in)))))
          (local.set $in (i32.add (local.get $in) (i32.const 1)))
          (br_if $more (i32.eq (local.get $i) (i32.const 255))))
        (br_if $invalid (i32.gt_u (local.get $length) (i32.sub (local.get $end) (local.get $in))))
        (br_if $invalid (i32.gt_u (local.get $length) (i32.sub (local.get $last) (local.get $out))))
        (local.set $i (i32.const 0))
        (loop $copy
          (v128.store (i32.add (local.get $out) (local.get $i)) (v128.load (i32.add (local.get $in) (local.get $i))))
          (v128.store offset=16 (i32.add (local.get $out) (local.get $i)) (v128.load offset=16 (i32.add (local.get $in) (local.get $i))))
          (br_if $copy (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 32))) (local.get $length))))))
      (local.set $in (i32.add (local.get $in) (local.get $length)))
      (local.set $out (i32.add (local.get $out) (local.get $length)))
      ;; The last sequence has no match.
      (if (i32.ge_u (local.get $in) (local.get $end)) (then
        (br_if $invalid (i32.gt_u (local.get $in) (local.get $end)))
        (br_if $invalid (i32.gt_u (local.get $out) (local.get $last)))
        (return (local.get $out))))
      ;; The low half of the token is the length of the match minus 4. Matches in JSON often need one
      ;; more length byte, so that byte is added without a branch.
      (local.set $distance (i32.load16_u (local.get $in)))
      (local.set $length (i32.and (local.get $token) (i32.const 15)))
      (local.set $i (i32.eq (local.get $length) (i32.const 15)))
      (local.set $length (i32.add (local.get $length) (i32.mul (local.get $i) (i32.load8_u offset=2 (local.get $in)))))
      (local.set $in (i32.add (i32.add (local.get $in) (local.get $i)) (i32.const 2)))
      (if (i32.eq (local.get $length) (i32.const 270)) (then (loop $more
        (br_if $invalid (i32.ge_u (local.get $in) (local.get $end)))
        (local.set $length (i32.add (local.get $length) (local.tee $i (i32.load8_u (local.get $in)))))
        (local.set $in (i32.add (local.get $in) (i32.const 1)))
        (br_if $more (i32.eq (local.get $i) (i32.const 255))))))
      (br_if $invalid (i32.ge_u (i32.sub (local.get $distance) (i32.const 1)) (i32.sub (local.get $out) (local.get $history))))
      (local.set $i (local.get $out))
      (local.set $out (i32.add (i32.add (local.get $out) (local.get $length)) (i32.const 4)))
      (br_if $invalid (i32.gt_u (local.get $out) (local.get $last)))
      ;; If a copy overlaps its source, only $distance bytes are right, which doubles the period.
      (if (i32.lt_u (local.get $distance) (i32.const 16)) (then (loop $widen
        (v128.store (local.get $i) (v128.load (i32.sub (local.get $i) (local.get $distance))))
        (local.set $i (i32.add (local.get $i) (local.get $distance)))
        (br_if $widen (i32.lt_u (local.tee $distance (i32.shl (local.get $distance) (i32.const 1))) (i32.const 16))))))
      (loop $copy
        (v128.store (local.get $i) (v128.load (i32.sub (local.get $i) (local.get $distance))))
        (v128.store offset=16 (local.get $i) (v128.load offset=16 (i32.sub (local.get $i) (local.get $distance))))
        (v128.store offset=32 (local.get $i) (v128.load offset=32 (i32.sub (local.get $i) (local.get $distance))))
        (br_if $copy (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 48))) (local.get $out))))
      (br $sequence)))
    (i32.const -1))

  ;; Decodes until the input ends or the output reaches $pause. The output must not pass $last.
  ;; The input must be stored before the output, because a literal is copied like a distant match.
  (func (export "snappy")
    (param $in i32) (param $end i32) (param $history i32) (param $out i32) (param $last i32) (param $pause i32) (result i32)
    (local $tag i32) (local $kind i32) (local $word i32) (local $length i32) (local $distance i32) (local $i i32)
    (block $invalid
      (block $done (loop $element
        (br_if $done (i32.ge_u (local.get $in) (local.get $end)))
        (br_if $done (i32.ge_u (local.get $out) (local.get $pause)))
        (local.set $tag (i32.load8_u (local.get $in)))
        (local.set $word (i32.load offset=1 (local.get $in)))
        (local.set $kind (i32.and (local.get $tag) (i32.const 3)))
        (local.set $length (i32.add (i32.shr_u (local.get $tag) (i32.const 2)) (i32.const 1)))
        (local.set $in (i32.add (i32.add (local.get $in) (local.get $kind)) (i32.const 1)))
        (if (i32.eqz (local.get $kind))
          ;; A literal. Lengths 61 to 64 mean that the real length follows in 1 to 4 bytes.
          (then
            (if (i32.gt_u (local.get $length) (i32.const 60)) (then
              (local.set $in (i32.add (local.get $in) (i32.sub (local.get $length) (i32.const 60))))
              (local.set $length (i32.and (local.get $word)
                (i32.shr_u (i32.const -1) (i32.shl (i32.sub (i32.const 64) (local.get $length)) (i32.const 3)))))
              (br_if $invalid (i32.gt_u (local.get $in) (local.get $end)))
              (br_if $invalid (i32.ge_u (local.get $length) (i32.sub (local.get $end) (local.get $in))))
              (local.set $length (i32.add (local.get $length) (i32.const 1)))))
            (local.set $distance (i32.sub (local.get $out) (local.get $in)))
            (local.set $in (i32.add (local.get $in) (local.get $length))))
          ;; A match. Kinds 1, 2 and 3 have distances of 11, 16 and 32 bits.
          (else
            (local.set $distance (select
              (i32.and (local.get $word) (i32.const 0xffff))
              (i32.or (i32.shl (i32.shr_u (local.get $tag) (i32.const 5)) (i32.const 8)) (i32.and (local.get $word) (i32.const 0xff)))
              (i32.and (local.get $tag) (i32.const 2))))
            (local.set $length (select
              (local.get $length)
              (i32.add (i32.and (i32.shr_u (local.get $tag) (i32.const 2)) (i32.const 7)) (i32.const 4))
              (i32.and (local.get $tag) (i32.const 2))))
            (if (i32.eq (local.get $kind) (i32.const 3)) (then
              (local.set $distance (local.get $word))
              (local.set $in (i32.add (local.get $in) (i32.const 1)))))
            (br_if $invalid (i32.ge_u (i32.sub (local.get $distance) (i32.const 1)) (i32.sub (local.get $out) (local.get $history))))))
        (local.set $i (local.get $out))
        (br_if $invalid (i32.gt_u (local.tee $out (i32.add (local.get $out) (local.get $length))) (local.get $last)))
        ;; The copy is the same as in lz4. It is repeated because Node.js 20 does not inline calls.
        (if (i32.lt_u (local.get $distance) (i32.const 16)) (then (loop $widen
          (v128.store (local.get $i) (v128.load (i32.sub (local.get $i) (local.get $distance))))
          (local.set $i (i32.add (local.get $i) (local.get $distance)))
          (br_if $widen (i32.lt_u (local.tee $distance (i32.shl (local.get $distance) (i32.const 1))) (i32.const 16))))))
        (loop $copy
          (v128.store (local.get $i) (v128.load (i32.sub (local.get $i) (local.get $distance))))
          (v128.store offset=16 (local.get $i) (v128.load offset=16 (i32.sub (local.get $i) (local.get $distance))))
          (v128.store offset=32 (local.get $i) (v128.load offset=32 (i32.sub (local.get $i) (local.get $distance))))
          (br_if $copy (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 48))) (local.get $out))))
        (br $element)))
      (br_if $invalid (i32.gt_u (local.get $in) (local.get $end)))
      (global.set $stop (local.get $in))
      (return (local.get $out)))
    (i32.const -1)))
