#include "grading/harness/trace/services.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/schema.h"
#include "grading/harness/trace/wire.h"

static struct schema *loaded; // NULL: there are only compiled types

void services_load(const char *path)
{
    schema_free(loaded);
    loaded = NULL;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return;
    unsigned char *bytes = xmalloc(SCHEMA_BYTES_MAX + 1);
    size_t size = fread(bytes, 1, SCHEMA_BYTES_MAX + 1, file);
    fclose(file);
    loaded = schema_new(slice_of(bytes, size));
    free(bytes);
}

// Do `name` and the first `size` bytes of `text` say the same?
static bool is_same(const char *name, const char *text, size_t size)
{
    return strlen(name) == size && memcmp(name, text, size) == 0;
}

// With a NULL package, the first service of that name that has the method.
static const ProtobufCMethodDescriptor *
method_among(const ProtobufCServiceDescriptor *const *services,
             const char *package, const char *name)
{
    const char *dot = strchr(name, '.');
    for (size_t i = 0; dot != NULL && services[i] != NULL; i++) {
        const ProtobufCServiceDescriptor *s = services[i];
        if (!is_same(s->short_name, name, (size_t)(dot - name)) ||
            (package != NULL && strcmp(s->package, package) != 0))
            continue;
        const ProtobufCMethodDescriptor *method =
            protobuf_c_service_descriptor_get_method_by_name(s, dot + 1);
        if (method != NULL)
            return method;
    }
    return NULL;
}

static const ProtobufCMethodDescriptor *find_method(const char *package,
                                                    const char *name)
{
    const ProtobufCMethodDescriptor *method =
        loaded != NULL ? method_among(loaded->services, package, name) : NULL;
    return method != NULL ? method : method_among(services_all, package, name);
}

const ProtobufCMethodDescriptor *services_method(const char *package,
                                                 const char *name)
{
    const ProtobufCMethodDescriptor *method = find_method(package, name);
    return method != NULL ? method : find_method(NULL, name);
}

static const ProtobufCMessageDescriptor *
type_among(const ProtobufCMessageDescriptor *const *types, const char *name,
           size_t size)
{
    while (*types != NULL && !is_same((*types)->name, name, size))
        types++;
    return *types;
}

static const ProtobufCMessageDescriptor *find_type(const char *name,
                                                   size_t size)
{
    const ProtobufCMessageDescriptor *type =
        loaded != NULL ? type_among(loaded->messages, name, size) : NULL;
    return type != NULL ? type : type_among(messages_all, name, size);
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
        const ProtobufCMessageDescriptor *type =
            find_type(word + size, length - size);
        if (type != NULL)
            return type;
    }
    return NULL;
}
