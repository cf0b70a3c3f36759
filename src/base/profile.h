/* profile.h -- the APIs that a server can offer to clients: its own, and those of other systems.
 * Each such API is called a profile. Each member chooses one at its start. Members of one cluster
 * may have different profiles, since all profiles use the same store and keys. */
#ifndef BASE_PROFILE_H
#define BASE_PROFILE_H

enum profile {
    PROFILE_RAFTD = 0, /* raftd's own API */
    PROFILE_RAFTEXAMPLE,
    PROFILE_SHAJ13,
    PROFILE_BALSA
};
#define PROFILES (PROFILE_BALSA + 1)

/* Returns "raftd", "raftexample", "shaj13" or "balsa". */
const char *profile_name(enum profile p);
/* Returns the profile with that name, or PROFILES if there is none. */
enum profile profile_of_name(const char *name);

#endif
