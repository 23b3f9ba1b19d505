// Prints what a default KRaft broker advertises in ApiVersions, as one line of JSON for each class
// path in the arguments. It uses reflection, because the classes move between releases.
import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.*;

public class Advertised {
    public static void main(String[] classPaths) throws Exception {
        for (String classPath : classPaths) {
            List<URL> jars = new ArrayList<>();
            for (String jar : classPath.split(File.pathSeparator)) jars.add(new File(jar).toURI().toURL());
            try (URLClassLoader loader = new URLClassLoader(jars.toArray(new URL[0]), ClassLoader.getPlatformClassLoader())) {
                System.out.println("{\"apis\":" + apis(loader) + ",\"features\":" + features(loader) + "}");
            }
        }
    }

    /**
     * ApiKeys is generated from the schemas' validVersions, listeners and latestVersionUnstable.
     */
    static List<List<Object>> apis(ClassLoader loader) throws Exception {
        Class<?> listeners = loader.loadClass("org.apache.kafka.common.message.ApiMessageType$ListenerType");
        Class<?> keys = loader.loadClass("org.apache.kafka.common.protocol.ApiKeys");
        List<List<Object>> apis = new ArrayList<>();
        for (Object key : (Set<?>) call(keys, "apisForListener", listeners.getField("BROKER").get(null))) {
            Object range = ((Optional<?>) call(key, "toApiVersion", false)).orElse(null);
            if (range == null) continue;
            apis.add(List.of(call(range, "apiKey"), call(range, "minVersion"), call(range, "maxVersion")));
        }
        return apis;
    }

    /** Returns each feature's name, supported range, and level in a newly formatted cluster. */
    static List<List<Object>> features(ClassLoader loader) throws Exception {
        Class<?> broker = find(loader, "org.apache.kafka.server.BrokerFeatures", "kafka.server.BrokerFeatures");
        Object defaults = has(broker, "createDefault", 1) ? call(broker, "createDefault", false) : call(broker, "createDefault");
        Map<?, ?> supported = new TreeMap<>((Map<?, ?>) call(call(defaults, "supportedFeatures"), "features"));
        List<List<Object>> features = new ArrayList<>();
        for (Map.Entry<?, ?> each : supported.entrySet()) {
            Object range = each.getValue();
            features.add(List.of("\"" + each.getKey() + "\"", call(range, "min"), call(range, "max"), defaultLevel(loader, each.getKey())));
        }
        return features;
    }

    static Object defaultLevel(ClassLoader loader, Object name) throws Exception {
        Class<?> versions = loader.loadClass("org.apache.kafka.server.common.MetadataVersion");
        Object latest = has(versions, "latestProduction", 0) ? call(versions, "latestProduction")
            : has(versions, "latest", 0) ? call(versions, "latest")
            : versions.getField("LATEST_PRODUCTION").get(null);
        if (name.equals("metadata.version")) return call(latest, "featureLevel");
        Class<?> features = find(loader, "org.apache.kafka.server.common.Feature", "org.apache.kafka.server.common.Features");
        for (Object feature : features.getEnumConstants()) {
            if (!name.equals(call(feature, "featureName"))) continue;
            return call(feature, has(features, "defaultLevel", 1) ? "defaultLevel" : "defaultValue", latest);
        }
        throw new IllegalStateException("No default level for " + name);
    }

    static Class<?> find(ClassLoader loader, String name, String olderName) throws Exception {
        try {
            return loader.loadClass(name);
        } catch (ClassNotFoundException e) {
            return loader.loadClass(olderName);
        }
    }

    static Optional<Method> method(Class<?> type, String name, int parameters) {
        return Arrays.stream(type.getMethods()).filter(m -> m.getName().equals(name) && m.getParameterCount() == parameters).findFirst();
    }

    static boolean has(Class<?> type, String name, int parameters) {
        return method(type, name, parameters).isPresent();
    }

    /** Calls a static method if the target is a class, and an instance method otherwise. */
    static Object call(Object target, String name, Object... arguments) throws Exception {
        Class<?> type = target instanceof Class ? (Class<?>) target : target.getClass();
        Method method = method(type, name, arguments.length).orElseThrow(() -> new NoSuchMethodException(type + "." + name));
        method.setAccessible(true);
        return method.invoke(target, arguments);
    }
}
