#include "textflag.h"

// Go's assembler lacks these instructions. Their arguments are the numbers of vector registers, with the result last.
#define FADD4(m, n, d) WORD $(0x4E20D400 | (m)<<16 | (n)<<5 | (d))
#define FMUL4(m, n, d) WORD $(0x6E20DC00 | (m)<<16 | (n)<<5 | (d))
#define FDIV4(m, n, d) WORD $(0x6E20FC00 | (m)<<16 | (n)<<5 | (d))
#define FSQRT4(n, d) WORD $(0x6EA1F800 | (n)<<5 | (d))
#define FADDP2(n, d) WORD $(0x7E30D800 | (n)<<5 | (d))

// R0 points to the rows, R1 to the next id and R3 to the next value. R2 features are left.

// ROW sets R8 to the address of the next feature's row.
#define ROW MOVWU.P 4(R1), R8; ADD R8<<4, R0, R8

#define SUM(sum) ROW; VLD1 (R8), [V4.S4]; VLD1R.P 4(R3), [V5.S4]; FMUL4(5, 4, 4); FADD4(4, sum, sum)

// func sumNEON(rows []row, ids []uint32, xs []float32) (sum row)
TEXT ·sumNEON(SB), NOSPLIT, $0-88
	MOVD  rows_base+0(FP), R0
	MOVD  ids_base+24(FP), R1
	MOVD  ids_len+32(FP), R2
	MOVD  xs_base+48(FP), R3
	VMOVI $0, V0.B16
	VMOVI $0, V1.B16
	VMOVI $0, V2.B16
	VMOVI $0, V3.B16
	CBZ   R2, done

next:
	SUM(0)
	SUM(1)
	SUM(2)
	SUM(3)
	SUBS $4, R2
	BGT  next

done:
	FADD4(1, 0, 0)
	FADD4(3, 2, 2)
	FADD4(2, 0, 0)
	VMOV ZR, V0.S[0]     // the squares
	VMOV ZR, V0.S[3]     // the count
	MOVD $sum+72(FP), R8
	VST1 [V0.S4], (R8)
	RET

#define SQUARES(lane) ROW; VLD1 (R8), V2.S[lane]

// RATES handles four features. It stores their gains at R4 and their rates at R5.
#define RATES(sum) \
	SQUARES(0); SQUARES(1); SQUARES(2); SQUARES(3); \
	VLD1.P 16(R3), [V3.S4];                         \
	FMUL4(3, 3, 4);                                 \
	FMUL4(4, 10, 5);                                \
	VST1.P [V5.S4], 16(R4);                         \
	FADD4(5, 2, 2);                                 \
	FMUL4(4, 12, 4);                                \
	FADD4(11, 4, 4);                                \
	FADD4(4, 2, 2);                                 \
	FSQRT4(2, 2);                                   \
	FDIV4(2, 3, 2);                                 \
	VST1.P [V2.S4], 16(R5);                         \
	FMUL4(3, 2, 2);                                 \
	FADD4(2, sum, sum)

// func ratesNEON(rows []row, ids []uint32, xs, gains, rates []float32, p pace) float32
TEXT ·ratesNEON(SB), NOSPLIT, $0-140
	MOVD  rows_base+0(FP), R0
	MOVD  ids_base+24(FP), R1
	MOVD  ids_len+32(FP), R2
	MOVD  xs_base+48(FP), R3
	MOVD  gains_base+72(FP), R4
	MOVD  rates_base+96(FP), R5
	MOVD  $p+120(FP), R8
	VLD3R (R8), [V10.S4, V11.S4, V12.S4]
	VMOVI $0, V0.B16
	VMOVI $0, V1.B16
	CBZ   R2, done

next:
	RATES(0)
	RATES(1)
	SUBS $8, R2
	BGT  next

done:
	FADD4(1, 0, 0)
	VEXT  $8, V0.B16, V0.B16, V1.B16
	FADD4(1, 0, 0)
	FADDP2(0, 0)
	FMOVS F0, ret+136(FP)
	RET

// func moveNEON(rows []row, ids []uint32, gains, rates []float32, step, lag float32)
TEXT ·moveNEON(SB), NOSPLIT, $0-104
	MOVD  rows_base+0(FP), R0
	MOVD  ids_base+24(FP), R1
	MOVD  ids_len+32(FP), R2
	MOVD  gains_base+48(FP), R4
	MOVD  rates_base+72(FP), R5
	MOVWU step+96(FP), R6
	MOVWU lag+100(FP), R7
	VMOVI $0, V0.B16
	VMOV  R6, V0.S[1]
	VMOV  R7, V0.S[2]
	CBZ   R2, done

next:
	// V0 is (0, step, lag, 0). The gain replaces the first element of its product with the rate.
	ROW
	VLD1R.P 4(R5), [V1.S4]
	FMUL4(0, 1, 1)
	VLD1.P  4(R4), V1.S[0]
	VLD1    (R8), [V2.S4]
	FADD4(1, 2, 2)
	VST1    [V2.S4], (R8)
	SUB     $1, R2
	CBNZ    R2, next

done:
	RET

// RUN reads the run at R1. R4 points to its cells, R5 is their number and V0 the factor. R6 is a copy of R0.
#define RUN LDP.P 16(R1), (R4, R5); ADD R4<<2, R3, R4; LSR $32, R5, R6; VDUP R6, V0.S4; MOVD R0, R6

// AXPY adds V0 times the next eight numbers at FROM to those at TO.
#define AXPY(FROM, TO) \
	VLD1.P 32(FROM), [V1.S4, V2.S4]; \
	VLD1   (TO), [V3.S4, V4.S4];     \
	FMUL4(0, 1, 1);                  \
	FMUL4(0, 2, 2);                  \
	FADD4(1, 3, 3);                  \
	FADD4(2, 4, 4);                  \
	VST1.P [V3.S4, V4.S4], 32(TO);   \
	SUBSW  $8, R5

// func gatherNEON(sums, cells []float32, runs []run)
TEXT ·gatherNEON(SB), NOSPLIT, $0-72
	MOVD sums_base+0(FP), R0
	MOVD cells_base+24(FP), R3
	MOVD runs_base+48(FP), R1
	MOVD runs_len+56(FP), R2
	B    test

next:
	RUN

more:
	AXPY(R4, R6)
	BGT more

test:
	SUBS $1, R2
	BGE  next
	RET

// func scatterNEON(steps, cells []float32, runs []run)
TEXT ·scatterNEON(SB), NOSPLIT, $0-72
	MOVD steps_base+0(FP), R0
	MOVD cells_base+24(FP), R3
	MOVD runs_base+48(FP), R1
	MOVD runs_len+56(FP), R2
	B    test

next:
	RUN

more:
	AXPY(R6, R4)
	BGT more

test:
	SUBS $1, R2
	BGE  next
	RET

// func productsNEON(products []float32, factors *Factors, n int, scale float32)
TEXT ·productsNEON(SB), NOSPLIT, $0-44
	MOVD   products_base+0(FP), R0
	MOVD   factors+24(FP), R1
	MOVD   n+32(FP), R2
	MOVWU  scale+40(FP), R3
	VDUP   R3, V7.S4
	MOVD   R1, R3
	VLD1.P 48(R3), [V0.S4, V1.S4, V2.S4]
	VLD1   (R3), [V3.S4, V4.S4, V5.S4]
	MOVD   ZR, R4
	B      test

next:
	VLD1R.P 4(R1), [V6.S4]
	FMUL4(7, 6, 6)
	FMUL4(0, 6, 8)
	FMUL4(1, 6, 9)
	FMUL4(2, 6, 10)
	FMUL4(3, 6, 11)
	FMUL4(4, 6, 12)
	FMUL4(5, 6, 13)
	MOVD    R0, R3
	VST1.P  [V8.S4, V9.S4, V10.S4], 48(R3)
	VST1    [V11.S4, V12.S4, V13.S4], (R3)
	ADD     R4<<2, R0, R0
	ADD     $1, R4

test:
	CMP R2, R4
	BLT next
	RET
