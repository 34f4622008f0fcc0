// masterd.h - for the lab4-shardkv/masterd.c of versions before 6.0.
//
// Its given code calls master_apply where today's calls gids_apply, and `make
// update` keeps that file. It includes masterd.h first. master.c, which defines
// master_apply, includes master.h first, and so is never affected.
#ifndef COMMON_COMPAT_MASTERD_H
#define COMMON_COMPAT_MASTERD_H

#ifndef LAB4_MASTER_H
#define master_apply gids_apply
#endif

#endif
