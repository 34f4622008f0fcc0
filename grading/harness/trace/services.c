#include "grading/harness/trace/services.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "grading/harness/trace/wire.h"

// Do `name` and the first `size` bytes of `text` say the same?
static bool is_same(const char *name, const char *text, size_t size)
{
    return strlen(name) == size && memcmp(name, text, size) == 0;
}

const ProtobufCMethodDescriptor *services_method(const char *package,
                                                 const char *name)
{
    const char *dot = strchr(name, '.');
    if (dot == NULL)
        return NULL;
    const ProtobufCMethodDescriptor *found = NULL;
    for (size_t i = 0; services_all[i] != NULL; i++) {
        const ProtobufCServiceDescriptor *s = services_all[i];
        if (!is_same(s->short_name, name, (size_t)(dot - name)))
            continue;
        const ProtobufCMethodDescriptor *method =
            protobuf_c_service_descriptor_get_method_by_name(s, dot + 1);
        if (method != NULL && strcmp(s->package, package) == 0)
            return method;
        if (found == NULL)
            found = method;
    }
    return found;
}

bool services_is_exact(const ProtobufCMessage *message)
{
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const void *at = NULL;
        size_t count = field->type == PROTOBUF_C_TYPE_MESSAGE
                           ? wire_values(message, field, &at)
                           : 0;
        for (size_t k = 0; k < count; k++)
            if (!services_is_exact(((const ProtobufCMessage *const *)at)[k]))
                return false;
    }
    return message->n_unknown_fields == 0;
}

const ProtobufCMessageDescriptor *
services_next_type(const char **rest, const char *package, const char *field)
{
    char key[128];
    size_t size = (size_t)snprintf(key, sizeof key, "%s.%s=", package, field);
    while (*rest != NULL && **rest != '\0' && size < sizeof key) {
        const char *word = *rest;
        size_t length = strcspn(word, " ");
        *rest += length + strspn(word + length, " ");
        if (strncmp(word, key, size) != 0)
            continue;
        for (size_t i = 0; messages_all[i] != NULL; i++)
            if (is_same(messages_all[i]->name, word + size, length - size))
                return messages_all[i];
    }
    return NULL;
}
