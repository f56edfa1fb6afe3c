// Calls each function without arguments, and then with its first result. Exports what the script received.
import com.google.gson.JsonParser;
import com.pulumi.Pulumi;
import com.pulumi.core.Output;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

public class App {
    public static void main(String[] arguments) throws Exception {
        var classes = JsonParser.parseString(Files.readString(Path.of("functions.json"))).getAsJsonObject();

        Pulumi.run(context -> {
            for (var owner : classes.entrySet()) {
                for (var function : owner.getValue().getAsJsonObject().entrySet()) {
                    try {
                        var received = roundTrip(Class.forName(owner.getKey()), function.getKey());
                        context.export(function.getValue().getAsString(), received);
                    } catch (ReflectiveOperationException error) {
                        throw new IllegalStateException(error);
                    }
                }
            }
        });
    }

    static Output<Object> roundTrip(Class<?> owner, String name) throws ReflectiveOperationException {
        Method function = Arrays.stream(owner.getMethods())
            .filter(method -> method.getName().matches(name + "(Function)?Plain") && method.getParameterCount() == 1)
            .findFirst()
            .orElseThrow();
        Class<?> argumentsType = function.getParameterTypes()[0];

        Object first = ((CompletableFuture<?>) function.invoke(null, create(argumentsType))).join();
        Object second = ((CompletableFuture<?>) function.invoke(null, convert(first, argumentsType))).join();
        return Output.of(field(second.getClass(), "received").get(second));
    }

    /** Copies a result to the corresponding input type. */
    static Object convert(Object value, Type type) throws ReflectiveOperationException {
        if (value instanceof List<?> items && type instanceof ParameterizedType list) {
            var copy = new ArrayList<Object>();
            for (Object item : items) {
                copy.add(convert(item, list.getActualTypeArguments()[0]));
            }
            return copy;
        }

        if (value instanceof Map<?, ?> entries && type instanceof ParameterizedType map) {
            var copy = new HashMap<Object, Object>();
            for (var entry : entries.entrySet()) {
                copy.put(entry.getKey(), convert(entry.getValue(), map.getActualTypeArguments()[1]));
            }
            return copy;
        }

        if (value == null || !(type instanceof Class<?> target) || target.isInstance(value)) {
            return value;
        }

        // Only an input has the enum type.
        if (target.isEnum()) {
            return member(target, value);
        }

        Object copy = create(target);
        for (Field field : target.getDeclaredFields()) {
            if (!Modifier.isStatic(field.getModifiers())) {
                Object source = field(value.getClass(), field.getName()).get(value);
                field(target, field.getName()).set(copy, convert(source, field.getGenericType()));
            }
        }
        return copy;
    }

    static Object member(Class<?> type, Object value) throws ReflectiveOperationException {
        for (Object member : type.getEnumConstants()) {
            Object declared = field(type, "value").get(member);
            boolean isSameNumber = declared instanceof Number left
                && value instanceof Number right
                && left.doubleValue() == right.doubleValue();

            if (isSameNumber || declared.equals(value)) {
                return member;
            }
        }
        throw new IllegalArgumentException(type + " has no member with the value " + value);
    }

    static Object create(Class<?> type) throws ReflectiveOperationException {
        var constructor = type.getDeclaredConstructor();
        constructor.setAccessible(true);
        return constructor.newInstance();
    }

    static Field field(Class<?> owner, String name) throws NoSuchFieldException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
