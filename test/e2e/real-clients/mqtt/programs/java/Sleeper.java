// Runs the scenario in mqtt/clients.ts with the Java clients of paho and HiveMQ.
// Usage: Sleeper PORT before|after
import static com.hivemq.client.mqtt.MqttGlobalPublishFilter.ALL;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;

import com.hivemq.client.mqtt.MqttClientBuilder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.mqttv5.client.IMqttToken;
import org.eclipse.paho.mqttv5.client.MqttCallback;
import org.eclipse.paho.mqttv5.client.MqttClient;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.client.MqttDisconnectResponse;
import org.eclipse.paho.mqttv5.common.MqttException;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;

public class Sleeper {
    static final byte[] HELLO = "hello".getBytes();
    static int port;
    static boolean isBefore;

    public static void main(String[] words) {
        port = Integer.parseInt(words[0]);
        isBefore = words[1].equals("before");
        try {
            pahoThree("paho-java-3");
            pahoFive("paho-java-5");
            hiveThree("hivemq-3");
            hiveFive("hivemq-5");
        } catch (Exception error) {
            error.printStackTrace();
            System.exit(1);
        }
        // The clients leave threads behind.
        System.exit(0);
    }

    static void pahoThree(String name) throws Exception {
        var client = new org.eclipse.paho.client.mqttv3.MqttClient("tcp://127.0.0.1:" + port, name, null);
        var payload = new CompletableFuture<byte[]>();
        client.setCallback(new org.eclipse.paho.client.mqttv3.MqttCallback() {
            public void messageArrived(String topic, org.eclipse.paho.client.mqttv3.MqttMessage message) {
                payload.complete(message.getPayload());
            }
            public void connectionLost(Throwable cause) { payload.completeExceptionally(cause); }
            public void deliveryComplete(IMqttDeliveryToken token) {}
        });
        var options = new MqttConnectOptions();
        options.setCleanSession(false);
        options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1);
        boolean isPresent = client.connectWithResult(options).getSessionPresent();
        if (isBefore) {
            client.subscribe("clients/" + name + "/cmd", 2);
            client.publish("clients/" + name + "/up", HELLO, 2, false);
        }
        say(name, isPresent, isBefore ? null : payload.get(), null);
        client.disconnect();
    }

    static void pahoFive(String name) throws Exception {
        var client = new MqttClient("tcp://127.0.0.1:" + port, name, null);
        var arrived = new CompletableFuture<MqttMessage>();
        client.setCallback(new MqttCallback() {
            public void messageArrived(String topic, MqttMessage message) { arrived.complete(message); }
            public void mqttErrorOccurred(MqttException error) { arrived.completeExceptionally(error); }
            public void disconnected(MqttDisconnectResponse response) {}
            public void deliveryComplete(IMqttToken token) {}
            public void connectComplete(boolean isAgain, String uri) {}
            public void authPacketArrived(int reasonCode, MqttProperties properties) {}
        });
        var options = new MqttConnectionOptions();
        options.setCleanStart(false);
        options.setSessionExpiryInterval(3600L);
        boolean isPresent = client.connectWithResult(options).getSessionPresent();
        if (isBefore) {
            client.subscribe("clients/" + name + "/cmd", 2);
            var own = new MqttProperties();
            own.setUserProperties(List.of(new UserProperty("trace", "up")));
            client.publish("clients/" + name + "/up", new MqttMessage(HELLO, 2, false, own));
            say(name, isPresent, null, null);
        } else {
            var message = arrived.get();
            say(name, isPresent, message.getPayload(), message.getProperties().getUserProperties().get(0).getValue());
        }
        client.disconnect();
    }

    static MqttClientBuilder hive(String name) {
        return com.hivemq.client.mqtt.MqttClient.builder().identifier(name).serverHost("127.0.0.1").serverPort(port);
    }

    static void hiveThree(String name) throws Exception {
        var client = hive(name).useMqttVersion3().buildBlocking();
        var messages = client.publishes(ALL);
        boolean isPresent = client.connectWith().cleanSession(false).send().isSessionPresent();
        if (isBefore) {
            client.subscribeWith().topicFilter("clients/" + name + "/cmd").qos(EXACTLY_ONCE).send();
            client.publishWith().topic("clients/" + name + "/up").qos(EXACTLY_ONCE).payload(HELLO).send();
        }
        say(name, isPresent, isBefore ? null : messages.receive().getPayloadAsBytes(), null);
        client.disconnect();
    }

    static void hiveFive(String name) throws Exception {
        var client = hive(name).useMqttVersion5().buildBlocking();
        var messages = client.publishes(ALL);
        boolean isPresent = client.connectWith().cleanStart(false).sessionExpiryInterval(3600).send().isSessionPresent();
        if (isBefore) {
            client.subscribeWith().topicFilter("clients/" + name + "/cmd").qos(EXACTLY_ONCE).send();
            client.publishWith().topic("clients/" + name + "/up").qos(EXACTLY_ONCE).payload(HELLO)
                .userProperties().add("trace", "up").applyUserProperties().send();
            say(name, isPresent, null, null);
        } else {
            var message = messages.receive();
            var trace = message.getUserProperties().asList().get(0).getValue().toString();
            say(name, isPresent, message.getPayloadAsBytes(), trace);
        }
        client.disconnect();
    }

    static void say(String name, boolean isPresent, byte[] payload, String trace) {
        System.out.println("{\"client\":\"" + name + "\",\"present\":" + isPresent
            + (payload == null ? "" : ",\"payload\":\"" + new String(payload) + "\"")
            + (trace == null ? "" : ",\"trace\":\"" + trace + "\"") + "}");
    }
}
