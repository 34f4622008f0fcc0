// demands.h - the marks by which a simulated run reports what it has checked.
//
// Each is followed by the demand's name. The fault generator sets them
// (grading/swarm.h), and the runner counts them over the seeds of a test.
#ifndef GRADING_CHECK_DEMANDS_H
#define GRADING_CHECK_DEMANDS_H

#define DEMANDED_MARK "demanded: "
#define CHECKED_MARK "checked: "

#endif
