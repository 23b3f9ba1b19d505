// Runs Apache Kafka's command-line tools one after another in a single JVM. Each line of stdin is a
// command with these space-separated base64 fields: the tool's stdin, its class name and its
// arguments. Each line of stdout is a JSON result with the exit code, and with the tool's stdout
// and stderr in base64.
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.utils.Exit;

public final class Tools {
    /** Thrown when a tool tries to exit the JVM. */
    private static final class Ended extends RuntimeException {
        final int code;

        Ended(int code, String message) {
            super(message, null, false, false);
            this.code = code;
        }
    }

    /** The tool's first exit attempt. Some tools catch the exception and try to exit again. */
    private static volatile Ended first;

    private static Ended ended(int code, String message) {
        Ended ended = new Ended(code, message);
        if (first == null) first = ended;
        return ended;
    }

    /** A stream with a replaceable target, because some tools cache the first stream they see. */
    private static final class Switch extends OutputStream {
        private volatile OutputStream target;

        @Override
        public void write(int b) throws java.io.IOException {
            target.write(b);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws java.io.IOException {
            target.write(bytes, from, length);
        }
    }

    public static void main(String[] args) throws Exception {
        PrintStream report = System.out;
        BufferedReader commands =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        Switch out = new Switch();
        Switch err = new Switch();
        System.setOut(new PrintStream(out, true));
        System.setErr(new PrintStream(err, true));
        Exit.setExitProcedure((code, message) -> {
            throw ended(code, message);
        });
        Exit.setHaltProcedure((code, message) -> {
            throw ended(code, message);
        });
        // The console producer sends its last records from a shutdown hook.
        List<Runnable> hooks = new ArrayList<>();
        Exit.setShutdownHookAdder((name, hook) -> {
            if (name.equals("producer-shutdown-hook")) hooks.add(hook);
        });
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            List<String> fields = new ArrayList<>();
            for (String field : line.split(" ", -1)) {
                fields.add(new String(Base64.getDecoder().decode(field), StandardCharsets.UTF_8));
            }
            ByteArrayOutputStream printed = new ByteArrayOutputStream();
            ByteArrayOutputStream complained = new ByteArrayOutputStream();
            out.target = printed;
            err.target = complained;
            System.setIn(new ByteArrayInputStream(fields.get(0).getBytes(StandardCharsets.UTF_8)));
            int code = run(fields.get(1), fields.subList(2, fields.size()).toArray(new String[0]));
            hooks.forEach(Runnable::run);
            hooks.clear();
            System.out.flush();
            System.err.flush();
            report.println("{\"event\":\"ended\",\"code\":" + code + ",\"out\":\"" + base64(printed)
                    + "\",\"err\":\"" + base64(complained) + "\"}");
            report.flush();
        }
        // Halt, so that threads left behind by the tools do not keep the JVM alive.
        Runtime.getRuntime().halt(0);
    }

    private static int run(String className, String[] args) {
        first = null;
        try {
            Class.forName(className).getMethod("main", String[].class).invoke(null, (Object) args);
            return first == null ? 0 : first.code;
        } catch (InvocationTargetException thrown) {
            Throwable cause = thrown.getCause();
            if (cause instanceof Ended) {
                if (first.getMessage() != null) System.err.println(first.getMessage());
                return first.code;
            }
            cause.printStackTrace();
            return 1;
        } catch (ReflectiveOperationException missing) {
            missing.printStackTrace();
            return 1;
        }
    }

    private static String base64(ByteArrayOutputStream bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }
}
